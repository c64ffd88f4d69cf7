{{define "extensions"}}mysqlnd mysqli{{end -}}
[ ! -e /etc/apache2/sites-enabled/000-default.conf ]
[ ! -e /etc/nginx/sites-enabled/default ]
ls /usr/lib/php/*/sapi/*
for sapi in /usr/lib/php/*/sapi/*; do
    version=${sapi#/usr/lib/php/}
    cd "/etc/php/${version%%/*}/${sapi##*/}"
    for name in drover {{template "extensions" .}}; do [ -e conf.d/*-$name.ini ]; done
    if [ -d pool.d ]; then ls pool.d/00-drover.conf pool.d/zz-drover.conf; fi
done
{{- if eq .WebServer "apache"}}
ls /etc/apache2/mods-enabled | grep -qE '^(php|proxy_fcgi)'
{{- end}}
