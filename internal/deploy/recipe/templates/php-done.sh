{{define "extensions"}}mysqlnd mysqli{{end -}}
{{define "stock-links"}}# The links to Debian's own page, unless the owner has made a site of it.
stock=$(for link in /etc/apache2/sites-enabled/000-default.conf /etc/nginx/sites-enabled/default; do
    [ -L $link ] || continue
    if dpkg-query -W -f '${Conffiles}\n' apache2 nginx-common 2>/dev/null | grep -qF " $(md5sum <$link | cut -c 1-32)"; then echo $link; fi
done)
{{end -}}
{{template "stock-links" -}}
[ -z "$stock" ]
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
