{{define "link-public"}}# Frameworks keep all but their folder public out of the document root.
root=app
[ ! -f app/public/index.php ] || root=app/public
ln -sfn $root public
{{end -}}
new={{.This.Home}}.upload
rm -rf $new
mkdir -p $new/app
cd $new
tar -C app -xz --no-same-owner --no-same-permissions
{{template "link-public" -}}
chown -hR www-data: app public
mv --backup=numbered app public {{.This.Home}}
rmdir $new
