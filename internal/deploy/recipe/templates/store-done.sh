[ "$(stat -c %u /srv/backups)" = 0 ]
[ -d /srv/backups/site ]
printf '%s\n' "$keys" | sort -u | sed 's|^|{{.StoreOptions}} |' | cmp -s - /srv/backups/.ssh/authorized_keys
