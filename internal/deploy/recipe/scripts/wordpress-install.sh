# Runs WordPress's installer, with the administrator's password from $password_file.
: "${primary?}" "${url?}" "${email?}" "${password_file?}"

[ -s "$password_file" ] || (umask 077; head -c 18 /dev/urandom | base64 >"$password_file")
cd /var/www/blog

# No director runs yet, so this connects to the primary's own address, and WordPress must not call itself.
runuser -u www-data -- php -d display_errors=0 -r '
[, $host, $url, $email] = $argv;
define("DB_HOST", $host);
define("WP_INSTALLING", true);
define("WP_SITEURL", $url);
require "wp-load.php";
require "wp-admin/includes/upgrade.php";
add_filter("pre_http_request", fn () => new WP_Error("offline"));
add_filter("pre_wp_mail", "__return_false");
if (!username_exists("admin")) {
    wp_install("My site", "admin", $email, true, "", trim(fgets(STDIN)));
}
echo username_exists("admin") ? "installed" : "", "\n";
' "$primary" "$url" "$email" <"$password_file" | awk '{ print } $0 == "installed" { done = 1 } END { exit !done }'
