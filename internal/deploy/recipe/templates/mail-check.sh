{{with .Mail -}}
msmtp --serverinfo --timeout=20 --domain={{q .Domain}} --host={{q .Host}} --port={{.Port}}{{if .TLS}} --tls{{if eq .Port 465}} --tls-starttls=off{{end}}{{end}} >/dev/null
{{- end -}}
