# Reads names that end with NUL. For each that exists in the $shared tree, and then in the release $live, it prints what
# sha256sum -z does. A folder has "-" as its hash, and a link has @ and its target.
: "${shared?}" "${live?}"

names=$(mktemp)
trap 'rm "$names"' EXIT
cat >"$names"

for folder in "$shared" "$live"; do
    [ -d "$folder" ] || continue

    cd "$folder"
    # shellcheck disable=SC2185 # -files0-from has the paths
    find -files0-from "$names" -maxdepth 0 \( -type f -exec sha256sum -z {} + -o -type d -printf '-  %p\0' \
        -o -type l ! -lname "$shared/*" -printf '@%l  %p\0' \) 2>/dev/null || true
done
