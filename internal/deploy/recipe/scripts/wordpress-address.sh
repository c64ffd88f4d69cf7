# Sets the $url of the WordPress in the working directory, and notes it in the file $mark.
: "${url?}" "${mark?}"

echo changing >"$mark"
runuser -u www-data -- php -r '
require "wp-load.php";
update_option("home", $argv[1]);
update_option("siteurl", $argv[1]);
echo get_option("home"), "\n";
' "$url" | grep -xF "$url"
echo "$url" >"$mark"
