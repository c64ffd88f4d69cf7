# PHP ignores a name that it does not know, and reads 256MB as 256 bytes. The command php lacks the web servers' own settings.
php -d disable_functions= -d open_basedir= -d auto_prepend_file= -d auto_append_file= -r '
function refuse($text) { fwrite(STDERR, "$text\n"); exit(1); }
$known = ini_get_all();
foreach (parse_ini_file($argv[1]) ?: refuse("PHP cannot read the php lines.") as $name => $value) {
    if (!isset($known[$name]) && !preg_match("/^(cgi\.|fastcgi\.|engine$|(zend_)?extension$)/", $name)) {
        refuse("PHP has no setting $name. Correct the name, or install its extension.");
    }
    if (preg_match("/(memory_limit|size)$/", $name) && !preg_match("/^-?\d+[kmg]?$/i", $value)) {
        refuse("php $name: expected a size such as 256M, not $value");
    }
}' "$new"
