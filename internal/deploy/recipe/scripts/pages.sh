# Has the functions that fetch an app's first page, which is at $url and may have a status up to $worst. $self is this
# machine's address, $plain the one at which port 80 serves pages, and $health the name of the page for health checks.
: "${vip?}" "${vip6?}" "${self?}" "${plain?}" "${health?}" "${https?}" "${from?}"
: "${app?}" "${host?}" "${url?}" "${worst?}" "${maintenance?}"

# fetch ADDRESS URL [OPTION...] asks ADDRESS for the URL. The kernel picks the source, as it does for the site's programs,
# unless $from names one.
fetch() {
    address=$1
    shift
    insecure=--insecure
    [ "$https" != acme ] || insecure=
    curl -qsS --noproxy '*' --max-time 10 ${from:+--interface "$from"} --connect-to "::$address:" ${insecure:+"$insecure"} "$@"
}

# page ADDRESS [OPTION...] fails unless the site's first page is there. It sets $status. An app in the list $good must have a page,
# even if its kind may do without.
page() {
    answer=$(fetch "$@" "$url/" -o /dev/null -w '%{http_code} %{size_download} %{redirect_url}')
    status=${answer%% *}
    if [ "$status" = 503 ] && [ -e "$maintenance" ]; then return; fi

    [ "$status" -le "$worst" ] || { echo "$url/ at $1 answers with the status $status."; exit 1; }
    if printf '%s\n' "${good:-}" | grep -qxF "$host" && ! is_good; then
        echo "$url/ at $1 had a page, but answers with the status $status$([ "$status" != 200 ] || echo ' and no text')."
        exit 1
    fi
    case "$app $answer" in
    folder*) ;; # it may be a WordPress that its owner has yet to install
    */wp-admin/install.php*)
        echo "$url/ at $1 leads to WordPress's installer: its database is empty."
        echo "Any visitor can take the site over. Restore the database: docs/guide/lamp.md#bring-back-a-lost-site"
        exit 1 ;;
    'wordpress 200 0 '* | 'shop 200 0 '*)
        echo "$url/ at $1 is an empty page. See the web server's error log, and in WordPress the theme."
        exit 1 ;;
    esac
}

is_good() { case $answer in '200 0 '* | [045]*) false ;; esac; }

# list_if_good prints the app's name if this server has its first page.
list_if_good() {
    if answer=$(fetch "$self" "$url/" -o /dev/null -w '%{http_code} %{size_download} ' 2>/dev/null) && is_good; then echo "$host"; fi
}

# only_redirects fails unless port 80 redirects a client that claims to be the proxy, for each form of a request's target.
only_redirects() {
    from=$self
    for at in "$self" "$vip"; do
        for target in / "http://$host/"; do
            answer=$(fetch "$at" "http://$host/" --request-target "$target" -o /dev/null -w '%{http_code} %{redirect_url}' \
                -H 'X-Forwarded-Proto: https' -H 'X-Forwarded-For: 127.0.0.1' -H 'X-Real-IP: 127.0.0.1' -H 'Forwarded: for=127.0.0.1;proto=https')
            [ "$answer" != "308 $url/" ] || continue
            echo "Port 80 of $at bypasses the proxy: it answers with the status ${answer%% *}."
            echo "Enable the site 000-drover-redirect, and bind no other to that address."
            exit 1
        done
    done
}

# virtual_hosts prints each name that the web server knows, with the status of its first page.
virtual_hosts() {
    from=$self
    grep -RhiE '^\s*(ServerName|server_name)\s' /etc/apache2/sites-enabled /etc/nginx/sites-enabled /etc/nginx/conf.d 2>/dev/null |
        tr -s ' \t;' '\n' | grep -xE '[A-Za-z0-9.-]+' | grep -vix ServerName | sort -u | while read -r name; do
        echo "$name $(fetch "$plain" "http://$name/" -o /dev/null -w '%{http_code}')"
    done
}

# same_virtual_hosts NAME ANSWERS fails unless this server answers as virtual_hosts has printed on the server NAME.
same_virtual_hosts() {
    from=$self
    printf '%s\n' "$2" | while read -r name want; do
        [ -n "$name" ] || continue
        got=$(fetch "$plain" "http://$name/" -o /dev/null -w '%{http_code}')
        [ "$got" = "$want" ] || { echo "http://$name/ has the status $got here, and $want on $1."; exit 1; }
    done
}

holds_vip() { ip -o address show to "$vip" | grep -qv ' lo '; }

# from_outside [NAME...] calls through_vip on a machine that is no web server, unless it is the active director.
from_outside() { holds_vip || through_vip "$@"; }

# from_active [NAME...] calls through_vip on the active director. With ip_vs, it can't ask from the VIP, and gets the
# replies only with accept_local, which the agent of a database server sets.
from_active() {
    if ! grep -qs '^TCP' /proc/net/ip_vs; then
        through_vip "$@"
    elif grep -qx 1 /proc/sys/net/ipv4/conf/*/accept_local; then
        from=$self
        through_vip "$@"
    else
        echo "No machine of this site can be a client of $vip. The doctor probes each server through it."
    fi
}

# through_vip [NAME...] fetches pages through the VIP until each of these servers has answered.
through_vip() {
    seen=' '
    for _ in $(seq $((10 * $# + 1))); do
        answer=$(fetch "$vip" "http://$health/index.php" --fail)
        seen="$seen$(echo "$answer" | tail -n 1) "
        missing=
        for name; do
            case $seen in *" $name "*) ;; *) missing="$missing $name" ;; esac
        done
        [ -n "$missing" ] || break
    done
    [ -z "$missing" ] || { echo "No answer through $vip from:$missing"; exit 1; }
    for _ in once "$@"; do page "$vip"; done
    [ -z "$vip6" ] || (from=; page "[$vip6]")
    echo "$url/ answers through $vip, from $(echo "$seen" | tr ' ' '\n' | grep . | sort -u | paste -s -d , | sed 's/,/, /g')."
    [ "$status" -lt 400 ] || echo "Its status is $status. If you expect a page there, check index.php and the domain."
}
