good=$(list_if_good)
from={{.TrialAddress}}
{{- if ne .WebServer "drover"}}
url=http://$host
{{- end}}
trap '[ $? = 0 ] || echo "See drover deploy logs, and the log of the app itself."' EXIT
page $from{{if .HTTPS}} -H 'X-Forwarded-Proto: https'{{end}}
