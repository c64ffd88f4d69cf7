# Fails if the web server has a name that is not among the arguments.
: "${service?}"

others=$(grep -RhiE '^\s*(ServerName|ServerAlias|server_name)\s' --exclude='*drover*' \
    "/etc/$service/sites-enabled" "/etc/$service/conf.d" 2>/dev/null |
    sed 's/#.*//' | tr -s ' \t;"' '\n' | grep '\.' | grep -vixF -e "$(printf '%s\n' "$@")" | sort -u | paste -s -d ' ')
[ -n "$others" ] || exit 0

echo "Port 80 would redirect these names, and the proxy does not serve them: $others"
echo 'Add them with the line alias, or write "other_ports open".'
exit 1
