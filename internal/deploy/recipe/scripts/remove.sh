# Removes the site's settings and keys. $service is the unit of the web server, or empty.
: "${service?}"

command -v drover >/dev/null || exec rm -rf /var/lib/drover/deploy

if [ -n "$service" ]; then
    if systemctl cat "$service" >/dev/null 2>&1; then systemctl disable --now "$service"; fi
    rm -f /etc/apache2/sites-enabled/*-drover-*.conf /etc/apache2/conf-enabled/drover-proxy.conf
    rm -f /etc/nginx/sites-enabled/*-drover-*.conf /etc/nginx/conf.d/drover-proxy.conf
fi

rm -rf /var/lib/drover-cluster /usr/local/share/drover /var/lib/drover-agent/files/id_ed25519
cd /etc/drover
rm -f sync.key* director.key* agent.key* proxy.key* mariadb.secret* mariadb-check.secret* backup.ssh*
