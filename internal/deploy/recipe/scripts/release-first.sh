# Makes the code in the shared tree release 1 of $tree, which is in $folder.
: "${tree?}" "${folder?}" "${code?}" "${root?}"

if [ ! -d "$folder/releases/1" ]; then
    new=$(mktemp -d)
    trap 'rm -r "$new"' EXIT
    chmod 755 "$new"

    ln -s "$code" "$new/app"
    ln -s "$root" "$new/public"
    drover files release "$tree" "$new" --stage
fi

drover files switch "$tree" 1
