case $password in '' | *[\'\\]*) echo "Expected a password without quotes and backslashes in the settings in {{.This.Home}}."; exit 1 ;; esac
{{.Engine}} <<END
CREATE DATABASE IF NOT EXISTS {{.This.Database}};
CREATE USER IF NOT EXISTS {{.This.Database}}@'{{.Subnet}}' IDENTIFIED BY '$password';
ALTER USER {{.This.Database}}@'{{.Subnet}}' IDENTIFIED BY '$password';
END
{{- if eq .This.Kind "shop"}}
# Without its grant, nothing has used the database of an interrupted run.
{{.Engine}} -e 'DROP DATABASE shop; CREATE DATABASE shop'
{{.Engine}} shop </usr/share/drover/shop/sql/schema.sql
{{- end}}
{{.Engine}} -e "GRANT {{.This.Grants}} ON {{.This.Database}}.* TO {{.This.Database}}@'{{.Subnet}}'"
