#!/usr/bin/env bash
# root.sh FOLDER BASE SUITE PACKAGE... : make a Debian in FOLDER, as a copy of BASE with more packages, or from SUITE if BASE is
# empty. It runs in mount and PID namespaces of its own: the packages' scripts see no process of the host.
set -euo pipefail
folder=$1 base=$2 suite=$3
shift 3
export LC_ALL=C DEBIAN_FRONTEND=noninteractive PATH=$PATH:/usr/sbin:/sbin
unset TMPDIR
umask 022

if [ -z "$base" ]; then
  debootstrap --variant=minbase --include="$(IFS=,; echo "$*")" "$suite" "$folder" ${DEBIAN_MIRROR:+"$DEBIAN_MIRROR"}
  echo force-unsafe-io >"$folder/etc/dpkg/dpkg.cfg.d/lab" # its disk does not outlive the lab
else
  cp -a --reflink=auto "$base" "$folder"
  cp /etc/resolv.conf /etc/hosts "$folder/etc/"
  printf '#!/bin/sh\nexit 101\n' >"$folder/usr/sbin/policy-rc.d" # start no service now
  chmod +x "$folder/usr/sbin/policy-rc.d"
  mount -t proc -o ro proc "$folder/proc"
  chroot "$folder" apt-get -o Acquire::Languages=none update
  chroot "$folder" apt-get install -y --no-install-recommends "$@"
  umount "$folder/proc"
  rm "$folder/usr/sbin/policy-rc.d"
fi

# ipvsadm's package stays: a test installs it again, without a network.
find "$folder/var/cache/apt" -type f ! -name 'ipvsadm_*' -delete
find "$folder/var/lib/apt/lists" -type f -delete
rm -rf "$folder/usr/share/locale" "$folder"/etc/ssh/ssh_host_* "$folder/etc/hostname" "$folder/var/lib/dbus/machine-id"
: >"$folder/etc/machine-id" # each machine makes its own
: >"$folder/etc/resolv.conf"
echo '127.0.0.1 localhost' >"$folder/etc/hosts"
