# Restores the files and the database from the repository in $work, and prints the result as JSON. The arguments are flags
# of drover backup restore.
: "${work?}" "${engine?}"

cat >"$work/drover.conf" <<END
backup {
    repository $work/repository
    folder /var/www
    $engine {
    }
}
END

mkdir -p /var/www/releases /var/www/sites
systemctl stop mariadb.socket 2>/dev/null || true
systemctl stop "$engine"

drover backup restore --file "$work/drover.conf" --state "$work/state" --all --json "$@"
systemctl start "$engine"
