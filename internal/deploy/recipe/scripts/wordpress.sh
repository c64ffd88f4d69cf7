# Installs Debian's WordPress. Its wp-config.php stays behind: ours comes last, and marks the copy as complete.
: "${writer?}"

rsync -rLpt --chown=www-data:www-data --exclude=/wp-config.php /usr/share/wordpress/ /var/www/blog/

secret() { head -c 33 /dev/urandom | base64; }
install -m 640 -o www-data -g www-data /dev/stdin /var/www/.settings.new <<END
<?php
define('DB_HOST', '$writer');
define('DB_NAME', 'blog');
define('DB_USER', 'blog');
define('DB_PASSWORD', '$(secret)');
define('DB_CHARSET', 'utf8mb4');
$(for name in AUTH SECURE_AUTH LOGGED_IN NONCE; do
    echo "define('${name}_KEY', '$(secret)');"
    echo "define('${name}_SALT', '$(secret)');"
done)
\$table_prefix = 'wp_';
defined('ABSPATH') || define('ABSPATH', __DIR__ . '/');
require_once ABSPATH . 'wp-settings.php';
END
mv /var/www/.settings.new /var/www/blog/wp-config.php
