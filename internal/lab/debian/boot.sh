#!/usr/bin/env bash
# boot.sh HOSTNAME tied|free : boot the Debian tree "lower" beside this script, with systemd as its first process. What it
# writes goes to "upper" and is there at the next boot. Call this in the machine's network namespace. It makes the other
# namespaces, and all mounts go with them.
# SIGTERM cuts the power. So does the end of the standard input, for a machine that is tied.
# After `reboot`, it runs the command in ON_REBOOT, if set: one word on each line, to which it adds its own PID.
set -euo pipefail
folder=$(dirname "$0") name=$1 mode=$2
PATH=$PATH:/usr/sbin:/sbin

power_off() {
  trap '' TERM INT HUP
  if [ -n "$machine" ] && [ -n "$(jobs -rp)" ]; then kill -KILL "$machine" || true; fi
  ( # goes on if the caller times out and kills this script
    for _ in $(seq 600); do
      find "$group" -depth -type d -exec rmdir {} + 2>/dev/null && break
      sleep 0.05
    done
  )
}

if [ "$mode" != inside ]; then
  # The machine gets a control group, which its systemd takes for the root.
  groups=$(findmnt --noheadings --first-only --types cgroup2 --output TARGET) ||
    { echo "systemd needs cgroup2, which is not mounted on this host" >&2; exit 1; }
  group=$groups/drover-$name-$$
  mkdir -p "$group"
  machine=
  trap power_off EXIT
  trap exit TERM INT HUP
  (
    echo 0 >"$group/cgroup.procs"
    exec setpriv --pdeathsig KILL unshare --mount --cgroup --uts --ipc --pid --kill-child bash "$0" "$name" inside
  ) &
  machine=$!
  while [ "$mode" = tied ] && [ -d "/proc/$machine" ]; do
    read -r -t 0.2 || [ $? -gt 128 ] || exit # above 128: timed out
  done
  status=0
  wait "$machine" || status=$?
  machine=
  # The kernel ends the first process of a PID namespace with SIGHUP for a reboot, and with SIGINT otherwise: reboot(2).
  if [ "$status" = 129 ] && [ -n "${ON_REBOOT:-}" ]; then
    mapfile -t hook <<<"$ON_REBOOT"
    "${hook[@]}" $$ &
    wait # in the background, so that SIGTERM still ends this script
  fi
  exit 0
fi

read -r -a stat </proc/self/stat # still the host's /proc
echo "${stat[0]} ${stat[21]}" >"$folder/init"
echo "$name" >/proc/sys/kernel/hostname
root=$folder/root
umask 022
# volatile skips fsync: the host's page cache survives this machine's power cuts. redirect_dir lets it rename Debian's folders.
rm -rf "$folder/work"
mkdir -p "$root" "$folder/work"
mount -t overlay -o "volatile,redirect_dir=on,lowerdir=$folder/lower,upperdir=$folder/upper,workdir=$folder/work" overlay "$root"
mount -t proc proc "$root/proc"
mount -t sysfs sysfs "$root/sys"
# Of the kernel's settings, only the network's are this machine's. systemd would set the others for the host.
mount --bind "$root/proc/sys" "$root/proc/sys"
mount --bind "$root/proc/sys/net" "$root/proc/sys/net"
mount -o remount,bind,ro "$root/proc/sys"
mount -o remount,bind,ro "$root/sys"
mount -t cgroup2 cgroup2 "$root/sys/fs/cgroup"
mount -t tmpfs -o mode=755 tmpfs "$root/run"
mount -t tmpfs tmpfs "$root/tmp"
mount -t tmpfs -o mode=755 tmpfs "$root/dev"
for device in null zero full random urandom tty; do
  touch "$root/dev/$device"
  mount --bind "/dev/$device" "$root/dev/$device"
done
mkdir "$root/dev/pts" "$root/dev/shm"
mount -t devpts -o newinstance,ptmxmode=0666 devpts "$root/dev/pts"
mount -t tmpfs tmpfs "$root/dev/shm"
ln -s pts/ptmx "$root/dev/ptmx"
ln -s /proc/self/fd "$root/dev/fd"
mkdir -p "$root/oldroot"
cd "$root"
pivot_root . oldroot
umount -l /oldroot
hash -r
exec env -i container=drover PATH=/usr/sbin:/usr/bin setpriv --bounding-set "$DROP" \
  /lib/systemd/systemd --log-target=console --unit=multi-user.target </dev/null
