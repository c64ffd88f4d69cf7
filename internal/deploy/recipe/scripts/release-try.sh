# Fails unless the release on trial has a first page that is no worse than the live one. It needs pages.sh.
: "${trial?}" "${web_server?}" "${host?}" "${https?}"

# shellcheck disable=SC2034 # pages.sh reads these
{
    good=$(list_if_good)
    from=$trial
    [ "$web_server" = drover ] || url=http://$host
}

trap '[ $? = 0 ] || echo "See drover deploy logs, and the log of the app itself."' EXIT
page "$trial" ${https:+-H 'X-Forwarded-Proto: https'}
