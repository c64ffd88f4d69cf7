CREATE TABLE users (
    id       INT AUTO_INCREMENT PRIMARY KEY,
    name     VARCHAR(40) NOT NULL UNIQUE,
    password VARCHAR(255) NOT NULL
);
CREATE TABLE sessions (
    id      VARBINARY(256) PRIMARY KEY,
    data    BLOB NOT NULL,
    expires TIMESTAMP NOT NULL,
    INDEX (expires)
);
CREATE TABLE products (
    id    INT PRIMARY KEY,
    name  VARCHAR(80) NOT NULL,
    cents INT NOT NULL
);
CREATE TABLE orders (
    id       BIGINT AUTO_INCREMENT PRIMARY KEY,
    user     INT NOT NULL,
    token    CHAR(32) NOT NULL, -- from the form: sending it twice makes one order
    product  INT NOT NULL,
    quantity INT NOT NULL,
    placed   TIMESTAMP NOT NULL DEFAULT CURRENT_TIMESTAMP,
    UNIQUE (user, token)
);
CREATE TABLE pictures (
    user INT NOT NULL,
    file VARCHAR(80) NOT NULL,
    PRIMARY KEY (user, file)
);
INSERT INTO products VALUES (1, 'Wool blanket', 8900), (2, 'Shepherd''s crook', 3450), (3, 'Brass bell', 1200);
