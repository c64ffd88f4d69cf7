#!/usr/bin/env bash
# image.sh KERNEL IMAGE [FILE...] -- SCRIPT [ARG...]: write the file system that the virtual machine starts from, with
# the kernel's modules for networks, a few programs of this host, the FILEs and the SCRIPT. For another CPU, PROGRAMS
# in the environment names a folder of debian.sh, which replaces the host's programs.
set -euo pipefail
export LC_ALL=C
kernel=$1 image=$2
shift 2

root=$(mktemp -d)
trap 'rm -rf "$root"' EXIT
mkdir -p "$root"/{bin,sbin,usr/bin,usr/sbin,proc,sys,dev,run,tmp,etc,root,host,var/log,lib,lib64,mnt}

put() { # put FILE: this host's, with the libraries or the interpreter that it needs
  local file=$1 needed
  [ ! -e "$root$file" ] || return 0
  [ -f "$file" ] || { echo "virtual machine: $file: want a file of this host" >&2; exit 1; }
  mkdir -p "$root${file%/*}"
  cp -L "$file" "$root$file"
  if [ "$(head -c 2 "$file" | tr -d '\0')" = '#!' ]; then
    needed=$(sed -n '1s/^#! *\([^ ]*\).*/\1/p' "$file")
  else
    needed=$(ldd "$file" 2>/dev/null | grep -o '/[^ ]*' || true)
  fi
  for file in $needed; do put "$file"; done
}

modules=$(echo "$kernel"/lib/modules/*)
drivers=(kernel/drivers/net/{ethernet/intel/{igb,e1000e},vmxnet3} kernel/drivers/{dca,i2c/algos})
for part in modules.{builtin,dep,alias,symbols} kernel/{net,fs/9p,fs/netfs,fs/fscache,lib,crypto,drivers/virtio,drivers/char} \
  kernel/arch/x86/crypto kernel/drivers/net/{bonding,ipvlan,wireguard,ethernet/intel/e1000} kernel/drivers/net/{veth,dummy,macvlan,ifb,tun,vrf,virtio_net,net_failover}.ko{,.xz} \
  kernel/net/core/failover.ko "${drivers[@]}"; do
  [ ! -e "$modules/$part" ] || (cd "${kernel}" && cp -a --parents "lib/modules/${modules##*/}/$part" "$root")
done

# The programs of busybox come after those of the host: its ip is not iproute2's.
if [ -z "${PROGRAMS:-}" ]; then
  for program in ipvsadm ipvsadm-save ipvsadm-restore ip ss tc bridge dash bash; do put "$(command -v "$program")"; done
  cp "$(command -v busybox)" "$root/bin/busybox"
  ln -sf "$(command -v dash)" "$root/bin/sh"
else
  cp -a "$PROGRAMS"/{bin,sbin,lib} "$root/"
  cp -a "$PROGRAMS"/usr/{bin,lib} "$root/usr/"
fi
busybox --list | while read -r program; do
  [ -L "$root/bin/$program" ] || [ -e "$root/bin/$program" ] || [ -e "$root/sbin/$program" ] ||
    [ -e "$root/usr/bin/$program" ] || [ -e "$root/usr/sbin/$program" ] || ln -s /bin/busybox "$root/bin/$program"
done
ln -s /bin/busybox "$root/sbin/modprobe" # the kernel calls it by this name
cp -L /etc/services /etc/protocols "$root/etc/" 2>/dev/null || true
echo 'root:x:0:0:root:/root:/bin/sh' >"$root/etc/passwd"
echo 'root:x:0:' >"$root/etc/group"
printf '%s: files\n' passwd group hosts services protocols >"$root/etc/nsswitch.conf"
printf '127.0.0.1 localhost\n::1 localhost\n' >"$root/etc/hosts"

while [ "$1" != -- ]; do
  put "$1"
  shift
done
shift
install -m 755 "$1" "$root/script"
shift
printf 'set -- %s\n' "${*@Q}" >"$root/arguments"
install -m 755 "$(dirname "$0")/init" "$root/init"
(cd "$root" && find . -mindepth 1 -print0 | cpio --null -o -H newc -R 0:0 --quiet) >"$image"
