others=$(grep -RhiE '^\s*(ServerName|ServerAlias|server_name)\s' --exclude='*drover*' \
    /etc/{{.Service}}/sites-enabled /etc/{{.Service}}/conf.d 2>/dev/null |
    sed 's/#.*//' | tr -s ' \t;"' '\n' | grep '\.' | grep -vixF {{q .Domain}} | sort -u)
[ -n "$others" ] || exit 0
echo 'Port 80 would redirect these names, and the proxy does not serve them:' $others
echo 'Write "other_ports open", or add them to /etc/drover/proxy.conf and keep that file.'
exit 1
