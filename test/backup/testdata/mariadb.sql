-- What only MariaDB has.
USE shop;
CREATE TABLE hosts (ip INET6, u UUID);
INSERT hosts VALUES ('2001:db8::1:2:34', UUID());
CREATE TABLE aria ENGINE=Aria SELECT seq FROM seq_1_to_9;
CREATE TABLE prices (cents INT) WITH SYSTEM VERSIONING;
INSERT prices VALUES (1);
UPDATE prices SET cents=2;
-- Below REPEATABLE READ, MariaDB 11.8 finds false duplicates if these rows come partition by partition.
CREATE TABLE bookings (room INT PRIMARY KEY, guest CHAR(9) NOT NULL, s DATE, e DATE, PERIOD FOR stay (s, e),
  UNIQUE (room, stay WITHOUT OVERLAPS)) PARTITION BY HASH (room) PARTITIONS 2;
INSERT bookings SELECT seq, 'ann', '2020-01-01', '2021-01-01' FROM seq_1_to_9;
CREATE SEQUENCE tickets START WITH 100 NOCACHE;
CREATE TABLE desk (id INT PRIMARY KEY DEFAULT NEXTVAL(tickets));
INSERT desk VALUES (), ()
