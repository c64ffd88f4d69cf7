# Fails if the place for the backups is in use by anything but the servers with these public $keys.
: "${keys?}"

home=$(getent passwd backups | cut -d : -f 6)
if [ "${home:-/srv/backups}" != /srv/backups ] || { [ -z "$home" ] && [ -n "$(ls -A /srv/backups 2>/dev/null)" ]; }; then
    echo "The user backups or the folder /srv/backups is in use here."
    echo "Give another machine the role backup."
    exit 1
fi

if [ -n "$(ls -A /srv/backups/site 2>/dev/null)" ] && ! grep -qsF -e "${keys:-no key}" /srv/backups/.ssh/authorized_keys; then
    echo "/srv/backups/site has the backups of another site. Move it away."
    exit 1
fi
