good=$(list_if_good)
from={{.TrialAddress}}
{{- if ne .WebServer "drover"}}
url=http://$host
{{- end}}
trap '[ $? = 0 ] || echo "To see why: drover deploy logs"' EXIT
page $from{{if .HTTPS}} -H 'X-Forwarded-Proto: https'{{end}}
