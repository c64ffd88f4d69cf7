# Gives a restored app the database's VIPs $writer and $reader. The arguments are the app's folders. The owner may have
# copied the $settings, as into .env, so each file that has the account's $password changes.
: "${settings?}" "${password?}" "${writer?}" "${reader?}"

address_in() { grep -E "$1" "$settings" | grep -oE -m 1 '[0-9]+(\.[0-9]+){3}' || true; }
old_writer=$(address_in '^writer = |DB_HOST')
old_reader=$(address_in '^reader = ')

if [ -z "$old_writer" ]; then
    echo "$settings names the database by no address, so deploy has left it. It must lead to $writer."
    exit 0
fi
[ "$old_writer ${old_reader:-$reader}" != "$writer $reader" ] || exit 0

pattern() { printf '\\b%s\\b' "$1" | sed 's/\./\\./g'; }

# The line end stands for the writer meanwhile, because the two VIPs may have changed places.
script="s/$(pattern "$old_writer")/\\n/g; s/$(pattern "${old_reader:-$reader}")/$reader/g; s/\\n/$writer/g"
{
    printf '%s\0' "$settings"
    [ -z "$password" ] || printf '%s\n' "$password" | grep -rlsIZF -f - "$@" || true
} | sort -zu | xargs -0 sed -i "$script"

[ "$old_writer" != "$reader" ] || exit 0

others=$(grep -rlsIwF "$old_writer" "$@" | head -n 10)
if [ -n "$others" ] && [ "$old_writer" != "$writer" ]; then
    printf '%s\n' "These files still name the old database, $old_writer:" "$others"
fi
