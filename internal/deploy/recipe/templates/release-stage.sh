shared={{.This.Code}} tree={{.This.ReleaseTree.Path}}
new=$tree.upload
rm -rf $new
mkdir -p $new/app
trap 'rm -rf $new' EXIT
cd -P $new
tar -C app -xz --no-same-owner --no-same-permissions
chgrp -hR www-data .
chmod -R u+rwX,g+rX,go-w,a-s .
{{- if eq .This.Kind "wordpress"}}
ln -s app public
{{else}}
{{template "link-public"}}
{{- end}}
{{- if eq .This.Kind "folder" -}}
ln -s {{.This.Home}}/database.ini .
{{end -}}
# PHP can plant links in the shared tree, so root does not write there.
as_owner() { runuser -u "$(stat -Lc %U {{.This.Home}})" -- "$@"; }
for path in{{range .This.Shared}} {{q .}}{{end}}; do
    parent=$(dirname "app/$path")
    [ "$(realpath -m "$parent")" = "$PWD/$parent" ] || { echo "The writable path $path lies behind a link in your folder. Name the link's target."; exit 1; }
    live=$(realpath -e "$tree/current/app/$path" 2>/dev/null || true)
    case $live in
    "$(realpath $tree)"/*) as_owner rsync -rltR --update --safe-links "$tree/current/app/./$path" $shared/ ;; # the current release does not share it
    esac
    if [ -e "$shared/$path" ]; then :
    elif [ -e "app/$path" ]; then as_owner rsync -rltR --safe-links "$PWD/app/./$path" $shared/
    else
        as_owner mkdir -p "$(dirname "$shared/$path")"
        case ${path##*/} in .well-known | *.d) make=mkdir ;; *.*) make=touch ;; *) make=mkdir ;; esac
        as_owner $make "$shared/$path"
    fi
    rm -rf "app/$path"
    mkdir -p "$parent"
    ln -s "$shared/$path" "app/$path"
done
broken=$(find app -xtype l -printf '%P -> %l\n' | head -n 5)
[ -z "$broken" ] || { printf '%s\n' "These links lead nowhere on the servers:" "$broken" "Make them relative, or put the files in their place."; exit 1; }
drover files sync {{.This.Name}}
drover files release {{.This.ReleaseTree.Name}} $new --stage
[ -d $tree/releases/$number ] && [ ! -d $tree/releases/$((number + 1)) ]
