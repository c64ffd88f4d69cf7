echo changing >"$mark"
{{.Layout.Enter}}
runuser -u www-data -- php -r '
require "wp-load.php";
update_option("home", $argv[1]);
update_option("siteurl", $argv[1]);
echo get_option("home"), "\n";
' "$url" | grep -xF "$url"
echo "$url" >"$mark"
