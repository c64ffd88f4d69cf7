shared={{.This.Code}} live={{.This.ReleaseTree.Path}}/current/app
cd $shared
if [ -d $live ] && [ ! -L $live ]; then find $live/ -lname "$shared/*" ! -xtype l -printf './%P\0'; else printf '.\0'; fi |
    find -files0-from - -ignore_readdir_race \( -name '*.log' -o -name '.drover-*'
{{- if eq .This.Kind "wordpress"}} -o -path ./wp-content/cache -o -path './wp-content/upgrade*'{{end}}
{{- range .This.Shared}} -o -path ./{{q .}} -o -path ./{{q .}}'/*'{{end}} \) -prune -o ! -type d -print0
