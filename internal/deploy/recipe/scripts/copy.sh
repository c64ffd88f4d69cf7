# Mirrors the repository to the backups' second place. $1 is "encrypted" if only encrypted contents may go there, and rsync
# gets the other arguments as its destination.
: "${repository?}" "${stamp?}"

set -eu
contents=$1
shift

ls "$repository"/*/backup.json >/dev/null # an empty repository must not empty the copy

snapshot=${repository%/*}/.copy
trap 'rm -rf "$snapshot"' EXIT

listing() {
    find "$repository"/* -path "$repository/servers" -prune -o -type f ! -name '*.partial' -printf '%i %T@ %p\n' | cksum
}

# The agents replace pieces of the binary logs every few seconds, so rsync alone would copy lists whose pieces are gone.
# Hard links keep one moment, if nothing has changed while they were made.
take_snapshot() {
    for _ in $(seq 50); do
        before=$(listing)
        rm -rf "$snapshot"
        mkdir -m 700 "$snapshot"

        if cp -al "$repository"/* "$snapshot" && [ "$(listing)" = "$before" ]; then return; fi
    done 2>/dev/null

    return 1
}

from=$snapshot
if ! take_snapshot; then
    echo "No hard links from $repository to $snapshot: the copy may lack the newest binary logs."
    from=$repository
fi

# What is left out here stays in the second place, until the repository has pruned it.
left_out() { [ "$contents" != encrypted ] || find "$from"/* -name '*.zst' -printf '%h/\0' | sed -z "s|^$from||"; }

[ "$contents" != encrypted ] || set -- --filter='hide *.zst' "$@"

status=0
left_out | rsync -rpt --chmod=a-s --timeout=600 --delay-updates --delete-after --from0 --exclude-from=- \
    --exclude='/.*' --exclude='*.partial' "$from/" "$@" || status=$?

[ $status = 0 ] || [ $status = 24 ] || exit $status # 24: a backup was pruned meanwhile
touch "$stamp"
