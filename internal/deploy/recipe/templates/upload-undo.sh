# The next run then uploads the corrected folder.
rm -f {{.This.Home}}/public
[ -e {{.This.Code}} ] || exit 0
install -d -m 700 {{.SavedFolder}}
mv --backup=numbered -T {{.This.Code}} {{.SavedFolder}}/{{.This.Name}}
drover files sync {{.This.Name}} || { drover files confirm {{.This.Name}} && drover files sync {{.This.Name}}; }
