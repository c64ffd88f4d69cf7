if [ ! -d {{.This.ReleaseTree.Path}}/releases/1 ]; then
    new=$(mktemp -d)
    trap 'rm -r "$new"' EXIT
    chmod 755 "$new"
    ln -s {{.This.Code}} "$new/app"
    ln -s {{.This.Root}} "$new/public"
    drover files release {{.This.ReleaseTree.Name}} "$new" --stage
fi
drover files switch {{.This.ReleaseTree.Name}} 1
