#!/bin/sh
# After the files have gone. Debian's purge takes the state too; RPM has no such thing, and leaves it.
set -e
if [ -d /run/systemd/system ]; then
  systemctl daemon-reload
fi
if [ "$1" = purge ]; then
  rm -rf /var/lib/drover /var/lib/drover-agent /var/lib/drover-console
  rm -f /etc/drover/director.saved /etc/drover/realserver.saved
  rmdir /etc/drover 2>/dev/null || true # unless there are keys in it
fi
