# Fails if the settings of an existing site's web server would not work on several servers.
: "${service?}"

etc=/etc/$service
if [ "$service" = nginx ]; then
    port_80='listen\s+(\S*:)?80\b'
    cure='only the port there'
else
    port_80='<VirtualHost\s.*(\*|_default_):80\b'
    cure='<VirtualHost *:PORT>, and Listen with only the port'
fi

if ! systemctl --quiet is-active "$service" || ! command -v php >/dev/null; then
    echo "Expected a running $service with Debian's PHP on the existing server."
    exit 1
fi

bound=$(grep -RiE '^\s*(<VirtualHost|listen)\s+([0-9]+\.){3}[0-9]+' "$etc"/*.conf "$etc/sites-enabled" "$etc/conf.d" 2>/dev/null |
    grep -vE '\s(127\.|0\.0\.0\.0)' | head -n 1)
if [ -n "$bound" ]; then
    echo "$bound"
    echo "That names an address, but each server must answer for the VIP too."
    echo "Write $cure."
    exit 1
fi

if ! grep -RqiE "^\\s*($port_80)" --exclude='*drover*' "$etc/sites-enabled" "$etc/conf.d" 2>/dev/null; then
    echo "Expected a site on port 80 in $etc/sites-enabled."
    exit 1
fi
