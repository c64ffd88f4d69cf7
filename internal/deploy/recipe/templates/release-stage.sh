shared={{.This.Code}} tree={{.This.ReleaseTree.Path}}
new=$tree.upload
rm -rf $new
mkdir -p $new/app
trap 'rm -rf $new' EXIT
cd -P $new
tar -C app -xz --no-same-owner --no-same-permissions
seal() { chown -hR root:www-data .; chmod -R u+rwX,g+rX,go-w,a-s .; }
seal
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
    "$(realpath $tree)"/*) # the current release does not share it, and the shared tree may have older code
        old=$(cd $shared && find "./$path" ! -type d ! -name '*.log' 2>/dev/null | while IFS= read -r file; do
            [ -e "$tree/current/app/$file" ] || printf '%s\n' "$shared/${file#./}"
        done | head -n 5)
        [ -z "$old" ] || { printf '%s\n' "writable $path would bring back files that the current release lacks:" "$old" "Delete or move such files."; exit 1; }
        as_owner rsync -rltR --safe-links "$tree/current/app/./$path" $shared/
    esac
    if [ -e "$shared/$path" ]; then # it only gets new folders
        [ ! -d "app/$path" ] || as_owner rsync -rRK --ignore-existing -f '+ */' -f '- *' "$PWD/app/./$path" $shared/
    elif [ -e "app/$path" ]; then as_owner rsync -rltR --safe-links "$PWD/app/./$path" $shared/
    else
        case ${path##*/} in
        .htaccess | *.log) make=touch ;;
        *.*) echo "The writable path $path does not exist. Create the file or folder in your folder."; exit 1 ;;
        *) make=mkdir ;;
        esac
        as_owner mkdir -p "$(dirname "$shared/$path")"
        as_owner $make "$shared/$path"
    fi
    rm -rf "app/$path"
    mkdir -p "$parent"
    ln -s "$shared/$path" "app/$path"
done
{{- with .This.Build}}
# Caches have absolute paths, so the command sees the release where it will be.
chown -hR www-data app
unshare --mount sh -ec 'mount -t tmpfs -o mode=755 none $0; mkdir $0/$1; mount --bind . $0/$1; cd $0/$1/app; shift; exec "$@"' \
    $tree/releases $number {{$.AsApp .}}
seal
{{- end}}
broken=$(find app -xtype l ! -lname "$tree/releases/$number/*" -printf '%P -> %l\n' | head -n 5)
[ -z "$broken" ] || { printf '%s\n' "These links lead nowhere on the servers:" "$broken" "Make them relative, or put the files in their place."; exit 1; }
drover files sync {{.This.Name}}
drover files release {{.This.ReleaseTree.Name}} $new --stage
[ -d $tree/releases/$number ] && [ ! -d $tree/releases/$((number + 1)) ]
