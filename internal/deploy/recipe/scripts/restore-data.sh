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

TZ=UTC drover backup restore --file "$work/drover.conf" --state "$work/state" --all --json "$@"

# The machine was bare, so these have only Debian's empty database, or an earlier attempt.
rm -rf /var/lib/.drover-restore-* /var/www/.drover-restore-*

systemctl start "$engine"
