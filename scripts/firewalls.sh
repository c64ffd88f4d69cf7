#!/usr/bin/env bash
# firewalls.sh: set up the real ufw or firewalld in the current network namespace. It needs root.
#
#   firewalls.sh --unpack           unpacks their packages in the user's cache; run it first, with the host's network
#   firewalls.sh ufw SCRIPT         runs the shell script, which can call ufw
#   firewalls.sh firewalld SCRIPT   runs the script, which can write /etc/firewalld, and then starts firewalld
#
# The rules stay in the network namespace, which must be a new one. Everything else ends with the script: it runs in
# mount and PID namespaces with their own /etc, /usr, /var, /run and D-Bus. The packages are never installed.
set -euo pipefail
export PATH=/usr/sbin:/usr/bin:/sbin:/bin LC_ALL=C.UTF-8

packages=(ufw firewalld python3-firewall python3-nftables)
root=${XDG_CACHE_HOME:-$HOME/.cache}/drover/roots/firewalls-$(cat /etc/debian_version - <<<"${packages[*]}" | cksum | cut -d' ' -f1)

download() { apt-get download -qq -o APT::Sandbox::User=root "${packages[@]}"; }

unpack() {
  mkdir -p "${root%/*}"
  exec 9>"$root.lock"
  flock 9
  [ ! -d "$root" ] || return 0
  rm -rf "$root.new"
  mkdir -p "$root.new/debs"
  cd "$root.new"
  (cd debs && { download || { apt-get update -qq && download; }; })
  for deb in debs/*.deb; do dpkg-deb -x "$deb" .; done
  for folder in lib sbin; do # /lib is a link to /usr/lib
    [ ! -d $folder ] || cp -a $folder usr/
  done
  cp usr/share/ufw/iptables/*.rules usr/share/ufw/ufw.conf etc/ufw/ # as ufw's postinst does
  python3 -m compileall -q usr/lib/python3 >/dev/null
  rm -r debs
  mv "$root.new" "$root"
}

enter() {
  mount -t tmpfs -o mode=755 none /run
  for folder in etc usr var; do
    mkdir -p /run/upper/$folder /run/overlay/$folder
    [ ! -d "$root/$folder" ] || cp -a "$root/$folder" /run/upper/
    mount -t overlay -o "lowerdir=/$folder,upperdir=/run/upper/$folder,workdir=/run/overlay/$folder" none /$folder
  done
  mount --bind -o ro /proc/sys /proc/sys # most of these settings are the host's
  sed -i 's/^IPT_SYSCTL=.*/IPT_SYSCTL=/; s/^IPT_MODULES=.*/IPT_MODULES=/' /etc/default/ufw
  bash -euc "$2"
  [ "$1" != firewalld ] || start_firewalld
}

start_firewalld() {
  local bus=org.fedoraproject.FirewallD1
  sed -i 's/^CleanupOnExit=.*/CleanupOnExit=no/' /etc/firewalld/firewalld.conf
  mkdir /run/dbus
  dbus-daemon --session --address=unix:path=/run/dbus/system_bus_socket --fork
  firewalld --nofork --nopid --log-target console &
  local state=
  until [[ $state == *RUNNING* ]]; do
    kill -0 $!
    [[ $state != *FAILED* && $SECONDS -lt 300 ]] || { echo "firewalls.sh: firewalld has not started" >&2; exit 1; }
    sleep 0.1
    state=$(dbus-send --system --print-reply --dest=$bus /org/fedoraproject/FirewallD1 \
      org.freedesktop.DBus.Properties.Get string:$bus string:state 2>/dev/null || true)
  done
}

case ${1:-} in
  --unpack) unpack ;;
  --enter) enter "$2" "$3" ;;
  ufw | firewalld)
    if [ "$(readlink /proc/self/ns/net)" = "$(readlink /proc/1/ns/net)" ] || [ -n "$(ip route show default)" ]; then
      echo "firewalls.sh: run it in a new network namespace" >&2
      exit 2
    fi
    exec unshare --mount --pid --mount-proc --kill-child "$0" --enter "$@"
    ;;
  *) echo "usage: firewalls.sh --unpack | ufw SCRIPT | firewalld SCRIPT" >&2; exit 2 ;;
esac
