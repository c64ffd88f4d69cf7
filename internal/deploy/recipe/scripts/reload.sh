# reload_unit UNIT reloads a unit. That only sends a signal, so a check right after it could reach an old worker. The old
# workers that are left after the wait are busy, and take no new connection.
reload_unit() {
    master=$(systemctl show --property MainPID --value "$1")
    workers=$([ "$master" = 0 ] || grep -lsx "PPid:.$master" /proc/[0-9]*/status || true)

    systemctl reset-failed "$1" 2>/dev/null || true
    systemctl reload-or-restart "$1"

    for _ in $(seq 60); do
        # shellcheck disable=SC2086 # a list of files
        grep -qs . $workers /dev/null || break
        sleep 0.05
    done
}

# reload_fpm reloads each version of PHP-FPM that runs.
reload_fpm() {
    for unit in $(systemctl list-units --plain --no-legend --state active 'php*-fpm.service' | cut -d ' ' -f 1); do
        reload_unit "$unit"
    done
}
