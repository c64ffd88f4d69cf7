# Fails if the owner has revoked one of the public $keys that the servers still use.
: "${keys?}"

[ -e /srv/backups/.ssh/authorized_keys ] || exit 0

if printf '%s\n' "$keys" | grep . | while read -r key; do grep -qF "$key" /srv/backups/.ssh/authorized_keys || echo revoked; done | grep -q .; then
    echo "The servers' key for backups was revoked here, and apply would admit it again."
    echo "Replace it with: drover cluster rotate"
    echo "To admit it all the same, delete /srv/backups/.ssh/authorized_keys."
    exit 1
fi
