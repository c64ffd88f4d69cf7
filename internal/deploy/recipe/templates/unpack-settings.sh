new={{.SavedFolder}}/settings-copied.tar
cat >"$new"
tar -tf "$new" >/dev/null
# Only what is enabled there is enabled here. Outside of the two folders, no file is replaced.
find {{if ne .WebServer "drover"}}/etc/{{.Service}}/*-enabled {{end}}/etc/php -type l ! -name '*drover*' -delete
tar -C / -xpf "$new" {{.SettingsFolders}}
tar -C / -xpf "$new" --skip-old-files
rm "$new"
systemctl try-restart 'php*-fpm.service'
{{- if ne .WebServer "drover"}}
# The sites' folders for logs.
grep -RhiE '^\s*(ErrorLog|CustomLog|access_log|error_log)\s' /etc/{{.Service}}/sites-enabled |
    sed -E 's/^\s*\S+\s+"?([^"; ]*).*/\1/; s|\$\{APACHE_LOG_DIR\}|/var/log/apache2|' |
    while read -r file; do
        case $file in /*) mkdir -p "$(dirname "$file")" ;; esac
    done
{{if eq .Service "nginx"}}nginx -t{{else}}apache2ctl configtest{{end}}
systemctl restart {{.Service}}
{{- end}}
