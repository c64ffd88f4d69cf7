command -v drover >/dev/null || exec rm -rf /var/lib/drover/deploy
{{- if and (.Self.Has "web") (ne .App "none")}}
if systemctl cat {{.Service}} >/dev/null 2>&1; then systemctl disable --now {{.Service}}; fi
rm -f /etc/apache2/sites-enabled/*-drover-*.conf /etc/nginx/sites-enabled/*-drover-*.conf /etc/apache2/conf-enabled/drover-proxy.conf \
    /etc/nginx/conf.d/drover-proxy.conf
{{- end}}
rm -rf /var/lib/drover-cluster /usr/local/share/drover /var/lib/drover-agent/files/id_ed25519
cd /etc/drover
rm -f sync.key* director.key* agent.key* proxy.key* mariadb.secret* mariadb-check.secret* backup.ssh*
