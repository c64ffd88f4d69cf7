# Fails unless PHP takes the file $new as the owner has meant it.
: "${new?}"

# PHP ignores a name that it does not know. The command php lacks the web servers' own settings.
php -d disable_functions= -d open_basedir= -d auto_prepend_file= -d auto_append_file= -r '
function refuse($text) { fwrite(STDERR, "$text\n"); exit(1); }
$known = ini_get_all();
$lines = parse_ini_file($argv[1]) ?: refuse("PHP cannot read the php lines.");
foreach ($lines as $name => $value) {
    if (!isset($known[$name]) && !preg_match("/^(cgi\.|fastcgi\.|engine$|(zend_)?extension$)/", $name)) {
        refuse("PHP has no setting $name. Correct the name, or install its extension.");
    }
}
if (!@date_default_timezone_set($lines["date.timezone"] ?? "UTC")) refuse("php date.timezone: expected a zone such as Europe/Berlin");
$bytes = fn ($size) => (int) $size << (["K" => 10, "M" => 20, "G" => 30][strtoupper(substr($size, -1))] ?? 0);
$post = $lines["post_max_size"] ?? ini_get("post_max_size");
if ($bytes($post) && $bytes($lines["upload_max_filesize"] ?? "0") > $bytes($post)) {
    refuse("post_max_size would still limit uploads to $post. Raise it in a php line too.");
}' "$new"
