#!/bin/sh
# Before the package goes for good, nothing of it may stay attached, mounted or set. Before an upgrade nothing is done:
# all goes on. Debian calls it with "remove" or "upgrade", RPM with the number of versions that will be left.
#
# No step may fail the script: the package would stay installed, with the site down.
case $1 in
  remove | 0) ;;
  *) exit 0 ;;
esac
units='drover-saved drover-realserver drover-agent drover drover-console drover-proxy'

# unload unloads the data path here, and in each named network namespace, to which net_namespace may have moved a director.
# Where Drover has loaded none, the command changes nothing.
unload() {
  /usr/sbin/drover datapath unload >/dev/null 2>&1
  for namespace in /run/netns/*; do
    [ ! -e "$namespace" ] || nsenter --net="$namespace" /usr/sbin/drover datapath unload >/dev/null 2>&1
  done
}

# If the removal is interrupted, postinstall.sh brings back what this folder lists.
undo=/run/drover-removal
if [ ! -e $undo/units ] && mkdir -p $undo; then
  CONFIGURATION_DIRECTORY=$undo /usr/sbin/drover save --boot >/dev/null 2>&1
  for unit in $units; do
    if systemctl --quiet is-active "$unit" 2>/dev/null; then echo "$unit"; fi
  done >$undo/units.new
  mv $undo/units.new $undo/units
fi

if [ -d /run/systemd/system ]; then
  systemctl stop drover.service drover-agent.service drover-console.service drover-proxy.service
  systemctl stop drover-drain.service drover-realserver.service drover-saved.service
fi
# The VIPs that were restored at boot: without services they would only refuse their clients.
if [ -f /etc/drover/director.saved ]; then
  sed -n 's/^ip address add //p' /etc/drover/director.saved | while read -r address; do
    # shellcheck disable=SC2086 # VIP dev INTERFACE
    ip address delete $address 2>/dev/null
  done
fi
if [ -d /var/lib/drover-agent ]; then /usr/sbin/drover agent --clear; fi
/usr/sbin/drover realserver down >/dev/null 2>&1
# The table of ip_vs may be another program's. It is ours only if Drover has chosen ip_vs, and keepalived has not taken over.
if ls /run/drover/ip_vs/*/choice.json >/dev/null 2>&1; then
  systemctl --quiet is-active keepalived 2>/dev/null || unload
elif ls -d /run/drover/bpf/[0-9]* >/dev/null 2>&1; then
  unload
fi
if grep -q ' /run/drover/bpf ' /proc/mounts; then
  find /run/drover/bpf -mindepth 1 -maxdepth 1 -type d -exec rm -r {} + # what other network namespaces have
  umount --lazy /run/drover/bpf
fi
rm -rf /run/drover
exit 0
