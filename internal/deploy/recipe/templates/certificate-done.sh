cd /etc/drover
[ -s site.pem ]
[ -s site.key ]
{{- if or .Aliases .Extras}}
# The owner's own certificate stays.
openssl x509 -in site.pem -noout -subject | grep -q drover-deploy || exit 0
for name in{{range .Names}} {{q .}}{{end}}; do
    openssl x509 -in site.pem -noout -checkhost "$name" | grep -q 'does match'
done
{{- end}}
