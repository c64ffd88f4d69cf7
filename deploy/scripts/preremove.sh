#!/bin/sh
# Before the package goes for good, nothing of it may stay attached, mounted or set. Before an upgrade nothing is done:
# all goes on. Debian calls it with "remove" or "upgrade", RPM with the number of versions that will be left.
set -e
case $1 in
  remove | 0) ;;
  *) exit 0 ;;
esac

if [ -d /run/systemd/system ]; then
  systemctl --quiet disable --now drover.service drover-agent.service drover-console.service 2>/dev/null || true
  systemctl stop drover-drain.service drover-realserver.service drover-saved.service || true
fi
# The VIPs that were restored at boot: without services they would only refuse their clients.
if [ -f /etc/drover/director.saved ]; then
  sed -n 's/^ip address add //p' /etc/drover/director.saved | while read -r address; do
    # shellcheck disable=SC2086 # VIP dev INTERFACE
    ip address delete $address 2>/dev/null || true
  done
fi
if [ -d /var/lib/drover-agent ]; then /usr/sbin/drover agent --clear || true; fi
/usr/sbin/drover realserver down >/dev/null 2>&1 || true
/usr/sbin/drover datapath unload >/dev/null 2>&1 || true
if grep -q ' /run/drover/bpf ' /proc/mounts; then
  find /run/drover/bpf -mindepth 1 -maxdepth 1 -type d -exec rm -r {} + # what other network namespaces have
  umount /run/drover/bpf
fi
rm -rf /run/drover
