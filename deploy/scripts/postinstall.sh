#!/bin/sh
# After an install or an upgrade: what runs is brought to this version, and nothing is started that did not run.
# Debian calls it with "configure", RPM with the number of versions that are installed.
set -e
case $1 in
  configure | [1-9]*) ;;
  *) exit 0 ;; # Debian takes something back
esac

# The console's user. Without systemd there is no unit that needs it.
if command -v systemd-sysusers >/dev/null; then systemd-sysusers drover.conf; fi

# The programs in the kernel are replaced while they forward: no connection is lost. What can't be replaced goes on as
# it is, and is named.
if /usr/sbin/drover datapath status >/dev/null 2>&1; then
  /usr/sbin/drover datapath upgrade >/dev/null || echo "drover: the data path goes on as it was" >&2
fi

if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
  for unit in drover-realserver drover-agent drover drover-console; do
    systemctl --quiet is-active "$unit" || continue
    case $unit in
      drover) systemctl restart drover || echo "drover: the director does not start: journalctl -u drover tells why" >&2 ;;
      drover-agent) systemctl restart drover-agent || echo "drover: the agent does not start: journalctl -u drover-agent tells why" >&2 ;;
      drover-console) systemctl restart drover-console || echo "drover: the console does not start: journalctl -u drover-console tells why" >&2 ;;
      *) systemctl reload "$unit" || echo "drover: $unit goes on as it was: journalctl -u $unit tells why" >&2 ;;
    esac
  done
fi
