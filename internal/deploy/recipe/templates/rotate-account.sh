account="{{.This.Database}}@'{{.Subnet}}'"
former=/run/drover-deploy.password
sql() { echo "ALTER USER $account $1" | {{.Engine}}; }
accept_both() {
    case $password in '' | *[!A-Za-z0-9+/=]*) echo "$settings has no password that deploy has made."; exit 1 ;; esac
{{- if .MySQL}}
    sql "IDENTIFIED BY '$password'"
    sql "IDENTIFIED BY '$next' RETAIN CURRENT PASSWORD"
{{- else}}
    sql "IDENTIFIED VIA mysql_native_password USING PASSWORD('$password') OR mysql_native_password USING PASSWORD('$next')"
{{- end}}
}
accept_next() { sql "{{if .MySQL}}DISCARD OLD PASSWORD{{else}}IDENTIFIED BY '$next'{{end}}"; }
log_in() { echo $next | php -r 'new mysqli($argv[1], "{{.This.Database}}", trim(fgets(STDIN)));' "$1"; }
