# Replaces the keys and salts in WordPress's $settings. That ends all logins.
: "${settings?}"

# shellcheck disable=SC2016 # PHP's variables
runuser -u "$(stat -Lc %U "$settings")" -- php -n -r '
$file = realpath($argv[1]);
$pattern = "/(define\(\s*[\x27\"](?:AUTH|SECURE_AUTH|LOGGED_IN|NONCE)_(?:KEY|SALT)[\x27\"]\s*,\s*)\x27[^\x27\\\\]*\x27(?=\s*\))/";
$text = preg_replace_callback($pattern, fn ($m) => $m[1] . "\x27" . base64_encode(random_bytes(33)) . "\x27", file_get_contents($file), -1, $count);
if ($count != 8) {
    echo "$file has $count of the 8 keys and salts as plain text: replace them yourself.\n";
    exit(1);
}

$new = tempnam(dirname($file), ".drover-");
file_put_contents($new, $text) && chmod($new, fileperms($file)) && rename($new, $file) or exit(1);
' "$settings"
