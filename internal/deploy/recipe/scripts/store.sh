# Lets the public $keys log in to the repository, each with the $options of authorized_keys. Root owns the home, so the
# account can't change how it logs in.
: "${keys?}" "${options?}"

keys=$(printf '%s\n' "$keys" | grep -Ex '[a-z0-9@.-]+ [A-Za-z0-9+/=]+' | sort -u)
[ -n "$keys" ] || { echo "No database server has a valid /etc/drover/backup.ssh."; exit 1; }
/usr/sbin/drover backup --help | grep -q '^ *serve ' || { echo "Drover is too old here: name a newer package."; exit 1; }

id backups >/dev/null 2>&1 || useradd --system --home-dir /srv/backups --shell /bin/sh backups
install -d -o root -g root -m 755 /srv/backups
cd /srv/backups

# Up to Drover 0.3.0 the key could write here, so no link or start-up file is trusted.
if [ -L site ] && [ "$(stat -c %u site)" != 0 ]; then
    echo "The link /srv/backups/site is not root's. If it is right: chown -h root"
    exit 1
fi
[ -e site ] || install -d -o backups -g backups -m 700 site
find . -mindepth 1 -maxdepth 1 -name '.*' ! -user root -exec rm -rf {} +

rm -rf .ssh.new
mkdir .ssh.new
printf '%s\n' "$keys" | sed "s|^|$options |" >.ssh.new/authorized_keys
rm -rf .ssh
mv .ssh.new .ssh

# A login keeps the rights that it began with. The agents connect again and resume.
grep -lszE '^sshd(-session)?: backups(@| *$)' /proc/[0-9]*/cmdline | cut -d / -f 3 | while read -r pid; do
    kill "$pid" || true
done
