# Unpacks what pack-settings.sh has written. The arguments are its folders. Outside of them, no file is replaced.
: "${service?}" "${saved?}"

new=$saved/settings-copied.tar
cat >"$new"
tar -tf "$new" >/dev/null

# Only what is enabled there is enabled here.
find /etc/php -type l ! -name '*drover*' -delete
[ "$service" = drover-proxy ] || find "/etc/$service"/*-enabled -type l ! -name '*drover*' -delete

tar -C / -xpf "$new" "$@"
tar -C / -xpf "$new" --skip-old-files
rm "$new"
systemctl try-restart 'php*-fpm.service'

if [ "$service" != drover-proxy ]; then
    # The sites' folders for logs.
    grep -RhiE '^\s*(ErrorLog|CustomLog|access_log|error_log)\s' "/etc/$service/sites-enabled" |
        sed -E 's/^\s*\S+\s+"?([^"; ]*).*/\1/; s|\$\{APACHE_LOG_DIR\}|/var/log/apache2|' |
        while read -r file; do
            case $file in /*) mkdir -p "$(dirname "$file")" ;; esac
        done

    if [ "$service" = nginx ]; then nginx -t; else apache2ctl configtest; fi
    systemctl restart "$service"
fi
