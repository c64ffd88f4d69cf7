# Brings the web server $name up to date after it has missed a release or a rollback. The other servers have a note for it,
# such as "TOKEN blog=5". The directors send it no visitors until it has a file named TOKEN.
#
#   check      fails while the server is behind, and then starts the service
#   wait       catches up as soon as file sync has brought the releases
#   now NOTE   catches up, or fails
#
# $first_roots has APP=FOLDER with the document root of each app's release 1. The function reload_web reloads the web server.
: "${name?}" "${peers?}" "${health?}" "${folder?}" "${first_roots?}" "${virtual_hosts?}" "${state?}"

set -eu
export PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin

# While this file exists, the page for health checks fails. That also keeps the machine's own director away.
behind=$folder/behind

# open_note prints the note that this server has yet to meet, or nothing. It fails if no other server answers.
open_note() {
    answered=false

    for peer in $peers; do
        text=$(curl -qs --noproxy '*' --connect-timeout 1 --max-time 2 --connect-to "::$peer:" "http://$health/absent/$name") || continue
        answered=true

        found=$(echo "$text" | grep -xE -m 1 '[A-Z2-7]+( [a-z0-9_]+=[0-9]+)+') || continue
        if [ ! -e "$folder/caught-up/${found%% *}" ]; then
            echo "$found"
            return
        fi
    done

    $answered
}

is_current() {
    if note=$(open_note); then
        if [ -n "$note" ]; then echo "$note" >"$behind"; else rm -f "$behind"; fi
    fi

    [ ! -e "$behind" ]
}

# linked APP prints the number of the release that the app's link leads to.
linked() { link=$(readlink "/var/www/releases/$1/current") && echo "${link##*/}"; }

# has_releases NOTE succeeds if the links lead to the note's releases. File sync sends a link after its release.
has_releases() {
    for wanted in ${1#* }; do
        [ "$(linked "${wanted%=*}")" = "${wanted#*=}" ] || return 1
    done
}

# serve NOTE switches the virtual hosts to the linked releases. Deploy's copies change too, or that would count as an edit.
serve() {
    for pair in $first_roots; do
        app=${pair%%=*} first=${pair#*=}
        number=$(linked "$app") || continue

        root=/var/www/releases/$app/releases/$number/public
        [ "$number" != 1 ] || root=$first

        for file in "$virtual_hosts" "$state/files$virtual_hosts" "$state/pending$virtual_hosts"; do
            [ -e "$file" ] || continue
            sed -i -E "s# ($first|/var/www/releases/$app/releases/[0-9]+/public)([>; ]|\$)# $root\2#" "$file"
        done
    done

    reload_web

    mkdir -p "$folder/caught-up"
    touch "$folder/caught-up/${1%% *}"
    rm -f "$behind"
    echo "$name has caught up: ${1#* }"
}

case $1 in
check)
    is_current && exit
    systemctl --no-block start drover-catch-up
    echo "$name has missed a release, and runs no job until it has caught up"
    exit 1
    ;;
wait)
    until is_current; do
        note=$(cat "$behind") || continue

        if has_releases "$note"; then
            rm -rf "$state/undo" # of a run in which this machine has died; later runs have overtaken it
            serve "$note"
        else
            sleep 2
        fi
    done
    ;;
now)
    has_releases "$2" || { echo "File sync has yet to bring the releases: see drover files status"; exit 1; }
    serve "$2"
    ;;
esac
