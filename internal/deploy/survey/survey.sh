# Prints the facts of a machine, one "KEY VALUE" on each line. It changes nothing, and needs no Drover.
# $state is the folder of deploy's records.
: "${state?}"

set +e
exec 2>/dev/null </dev/null
each() { sed "s/^/$1 /"; }

echo "hostname $(uname -n)"
echo "kernel $(uname -r)"
echo "arch $(uname -m)"
# shellcheck source=/dev/null
[ -r /etc/os-release ] && (. /etc/os-release; echo "system ${ID:-}"; echo "release ${VERSION_ID:-}")
command -v apt-get >/dev/null && command -v dpkg-deb >/dev/null && echo apt
[ -d /run/systemd/system ] && echo systemd
echo "id $(cat /etc/machine-id)"
echo "hostkey $(cut -d ' ' -f 1,2 /etc/ssh/ssh_host_ed25519_key.pub)"
ip -o -4 address show | each address
ip -o -6 address show scope global | grep -vE 'temporary|dadfailed' | each address6
echo "zone $(date -d 'Jan 1' +%z) $(date -d 'Jul 1' +%z)"
echo "synchronized $(timeout 5 timedatectl show --property NTPSynchronized --value)"
systemd-detect-virt --quiet --container && echo container
for device in /sys/class/net/*; do echo "mac ${device##*/} $(cat "$device/address")"; done
ss -Hltnp | each listener
df -Pk /var/lib | sed 1d | each disk
dpkg-query -W -f '${db:Status-Status} ${Package} ${Version}\n' | sed -n 's/^installed /package /p'
systemctl list-units --type service --state active --no-legend --plain | each unit

if [ -x /usr/sbin/drover ]; then
  echo "drover $(/usr/sbin/drover version)"
  { openssl sha256 -r /usr/sbin/drover || sha256sum /usr/sbin/drover; } | each sha256 # the first is quicker
  grep /systemd/ /var/lib/dpkg/info/drover.md5sums | md5sum --check --quiet | each damaged
fi
command -v drover | each command
[ -e /var/lib/drover-cluster/identity.json ] && echo member
sed -n 's/^[[:space:]]*origin[[:space:]]/origin /p' /etc/drover/drover.conf | head -n 1
[ -d "$state" ] && echo begun
[ -e "$state/on-hold" ] && echo onhold
[ -e /etc/drover/drover.conf.removed ] && echo removed
[ "$(systemctl show --property ActiveState --value drover-console)" = inactive ] && echo consolestopped
[ -e "$state/drained" ] || printf 'agent %s\n' "$(timeout 10 drover agent status --json | tr -d '\n')"
grep -qs '^# serve ' "$state"/undo/*[0-9] && echo releasing
each switch <"$state/undo/switch.json"
for note in /usr/local/share/drover/health/absent/*; do
  [ -f "$note" ] && echo "absent ${note##*/} $(head -n 1 "$note")"
done
find /usr/local/share/drover/health/caught-up -type f -printf 'caughtup %f\n'
[ -f "$state/applied.json" ] && echo "appliedat $(date -r "$state/applied.json" +%s)"
sed -n 's/^[[:space:]]*recipient[[:space:]]/recipient /p' /etc/drover/drover.conf | head -n 1
for record in applied pending installed file restored; do
  [ -f "$state/$record.json" ] && printf '%s\n' "$record $(tr -d '\n' <"$state/$record.json")"
done
ssh-keygen -y -P '' -f /var/lib/drover-agent/files/id_ed25519 | cut -d ' ' -f 1,2 | each fileskey
for file in /etc/drover/site.pem /etc/drover/site.key /etc/drover/proxy.key /etc/drover/backup.age /etc/php/*/mods-available/drover.ini; do
  [ -e "$file" ] && echo "has ${file##*/}"
done
for tree in /var/www/releases/*/; do
  [ -d "$tree" ] || continue
  name=$(basename "$tree") current=$(readlink "$tree/current")
  echo "releases $name 0${current##*/} $(find "$tree/releases/" -mindepth 1 -maxdepth 1 -printf '%f ')"
  for release in "$tree"releases/*; do
    echo "source ${release##*/} $(stat -c %Y "$release/public") $(head -n 1 "$release/commit")"
  done
  printf 'trees %s\n' "$(timeout 10 drover files status "$name-releases" --json | tr -d '\n')"
done

server=$(command -v mariadbd || command -v mysqld) && echo "dbserver $("$server" --version)"
client=$(command -v mariadb || command -v mysql)
sql() { timeout 10 "$client" --batch --skip-column-names --execute "$1"; }
if [ -n "$server" ] && [ -n "$client" ] && read_only=$(sql 'SELECT @@read_only + 0'); then
  echo "read_only $read_only"
  timeout 10 "$client" --no-defaults --socket "$(sql 'SELECT @@socket')" --execute 'DO 1' || echo "needs_password yes"
  sql 'SELECT @@binlog_expire_logs_seconds' | each logs_expire
  grep -qs '^binlog_expire_logs_seconds' /etc/mysql/*.conf.d/*-drover.cnf && echo "logs_needed yes"
  sql 'SHOW DATABASES' | each database
fi

{
  cat /etc/apache2/sites-enabled/* | sed -n 's/^[[:space:]]*DocumentRoot[[:space:]]\{1,\}//Ip'
  cat /etc/nginx/sites-enabled/* /etc/nginx/conf.d/*.conf | sed -n 's/^[[:space:]]*root[[:space:]]\{1,\}\([^;]*\);.*/\1/p'
} | each root
exit 0
