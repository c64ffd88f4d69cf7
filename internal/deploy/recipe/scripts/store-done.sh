# Succeeds if store.sh has nothing to do.
: "${keys?}" "${options?}"

[ "$(stat -c %u /srv/backups)" = 0 ]
[ -d /srv/backups/site ]
printf '%s\n' "$keys" | sort -u | sed "s|^|$options |" | cmp -s - /srv/backups/.ssh/authorized_keys
