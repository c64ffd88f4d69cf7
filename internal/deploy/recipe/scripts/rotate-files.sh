# Has the functions that replace $password with $next in the files of an app's $home, and in its $releases.
: "${home?}" "${releases?}" "${settings?}" "${password?}" "${next?}"

# The owner may have copied the password, as into .env. It goes through the environment, which other users can't read.
export password next

scan() {
    user=$1 action=$2
    shift 2
    find -H "$@" -type f \( -size -257k -o -name '*.php' \) ! -name '*.log' -print0 | runuser -u "$user" -- php -n -d memory_limit=-1 -r '
    [, $action, $settings] = $argv;
    $found = $ready = [];
    while (($file = stream_get_line(STDIN, 8192, "\0")) !== false) {
        $text = (string) @file_get_contents($file);
        if (str_contains($text, getenv("password"))) $found[$file] = $text;
    }
    uksort($found, fn ($a, $b) => ($a == $settings) <=> ($b == $settings)); // last, since the next run takes the password from it
    foreach ($found as $file => $text) {
        $fixed = str_contains($text, "\0") || !is_writable(dirname($file));
        if ($action == "check" && $fixed) echo "$file\n";
        if ($action == "check") continue;
        $new = tempnam(dirname($file), ".drover-");
        @chown($new, fileowner($file));
        @chgrp($new, filegroup($file));
        file_put_contents($new, str_replace(getenv("password"), getenv("next"), $text)) && chmod($new, fileperms($file)) or exit(1);
        $ready[$new] = $file;
    }
    foreach ($ready as $new => $file) rename($new, $file) or exit(1);' "$action" "$settings"
}

owner=$(stat -Lc %U "$home")

# A build may have cached the settings. PHP can't write in a release, so root is safe there.
scan_releases() { [ ! -d "$releases" ] || scan root "$1" "$releases"; }

check() {
    if ! echo "$password" | grep -qxE '[A-Za-z0-9+/=]{24,}'; then
        echo "$settings has no password that deploy has made."
        echo "Change it yourself, and rotate with --keep-app-passwords."
        exit 1
    fi

    found=$(scan "$owner" check "$home" && scan_releases check)
    if [ -n "$found" ]; then
        printf '%s\n' "These files have the database's password, and deploy can't change them:" "$found"
        echo "Take the password out of them, or rotate with --keep-app-passwords."
        exit 1
    fi
}

replace() {
    scan_releases replace
    scan "$owner" replace "$home"
}
