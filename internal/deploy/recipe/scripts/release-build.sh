# Runs the command in the arguments in $upload. Caches have absolute paths, so the command sees the upload where it will
# be: as release $number of $tree.
: "${upload?}" "${tree?}" "${number?}"

cd -P "$upload"
chown -hR www-data app

unshare --mount sh -ec '
    mount -t tmpfs -o mode=755 none "$0"
    mkdir "$0/$1"
    mount --bind . "$0/$1"
    cd "$0/$1/app"
    shift
    exec "$@"' "$tree/releases" "$number" "$@"
