others=$(grep -RhiE '^\s*(ServerName|ServerAlias|server_name)\s' --exclude='*drover*' \
    /etc/{{.Service}}/sites-enabled /etc/{{.Service}}/conf.d 2>/dev/null |
    sed 's/#.*//' | tr -s ' \t;"' '\n' | grep '\.' | grep -vixF{{range .Names}} -e {{q .}}{{end}} | sort -u)
[ -n "$others" ] || exit 0
echo 'Port 80 would redirect these names, and the proxy does not serve them:' $others
echo 'Add them with the line alias, or write "other_ports open".'
exit 1
