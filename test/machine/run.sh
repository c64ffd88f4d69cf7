#!/usr/bin/env bash
# run.sh: run a script as root on Linux 6.1, which has ip_vs, in a virtual machine that is thrown away.
#
#   run.sh [OPTION...] SCRIPT [ARG...]
#
#   --share DIR       mount DIR at /host in the machine
#   --share-ro DIR    the same, read-only
#   --with FILE       have a program of this host there too, at the same path, with its libraries; repeatable
#   --cable MODEL     two network cards, virtio or e1000, joined to each other and to nothing else; repeatable
#   --card MODEL      a card with offloads, igb, vmxnet3, e1000e or virtio, and a cable that the script can pull: see
#                     cards.sh; repeatable; needs root
#   --kernel VERSION  6.1, Debian 11's 5.10, or 6.12
#   --arch ARCH       amd64, or arm64, whose only programs are busybox, iproute2 and curl
#   --mem MB          its memory (1024)
#   --timeout SECONDS end it then (600)
#
# QEMU emulates the machine, so it needs neither KVM nor root. The kernel is Debian's package, which is fetched once
# (70 MB), and so is Debian 13's QEMU 10 for --card and arm64.
# What SCRIPT prints comes on standard output; its exit status is the exit status.
# 124: it took too long. 125: the machine ended without a status. 126: something is missing, or wrong usage.
set -euo pipefail
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"
here=$(cd "$(dirname "$0")" && pwd)

fail() { # fail STATUS TEXT...
  local status=$1
  shift
  echo "virtual machine: $*" >&2
  exit "$status"
}

devices=() cables=0
cable() { # cable MODEL: the cards' addresses are 02:d0:00:MODEL:CABLE:END. They appear when their driver is loaded.
  local device model end
  case $1 in
    virtio) device=virtio-net-pci model=1 ;;
    e1000) device=e1000 model=2 ;;
    *) fail 126 "--cable $1: want virtio or e1000" ;;
  esac
  cables=$((cables + 1))
  for end in 1 2; do
    devices+=(-netdev "hubport,id=end$cables-$end,hubid=$cables"
      -device "$device,netdev=end$cables-$end,romfile=,mac=$(printf '02:d0:00:%02x:%02x:%02x' "$model" "$cables" "$end")")
  done
}

version=6.1 arch=amd64 share='' read_only='' memory=1024 timeout=600 with=() cards=()
while [[ ${1:-} == --* ]]; do
  [ $# -ge 2 ] || fail 126 "$1: want a value"
  case $1 in
    --share) share=$2 ;;
    --share-ro) share=$2 read_only=,readonly=on ;;
    --with) with+=("$2") ;;
    --cable) cable "$2" ;;
    --card) cards+=("$2") ;;
    --kernel) version=$2 ;;
    --arch) arch=$2 ;;
    --mem) memory=$2 ;;
    --timeout) timeout=$2 ;;
    *) fail 126 "unknown option $1" ;;
  esac
  shift 2
done
[ -r "${1:-}" ] || fail 126 "${1:-no script}: want a script that can be read"
[ -z "$share" ] || [ -d "$share" ] || fail 126 "$share: want a folder"

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
trap 'exit 130' INT # QEMU takes an interrupt for a normal end, so bash would go on

fetch() { # fetch SCRIPT ARG...: run debian.sh or kernel.sh, which may meet a mirror in the middle of an update
  "$here/$1" "${@:2}" || { sleep 20 && "$here/$1" "${@:2}"; }
}

use_qemu10() { # use_qemu10 PACKAGE PROGRAM: Debian 13's QEMU runs with its own libraries and firmware
  local folder libraries
  folder=$(fetch debian.sh trixie amd64 "$1") || exit 126
  libraries=$folder/usr/lib/x86_64-linux-gnu
  qemu=(env "QEMU_MODULE_DIR=$libraries/qemu" "$libraries/ld-linux-x86-64.so.2" --library-path "$libraries"
    "$folder/usr/bin/$2" -L "$folder/usr/share/qemu" -L "$folder/usr/share/seabios")
}

# QEMU's emulation of AVX computes wrong results in Debian 12: Nehalem has none.
board=(-machine "pc,usb=off,vmport=off" -cpu Nehalem) console=ttyS0 threads=multi programs=''
if [ "$arch" = arm64 ]; then
  [ $((${#with[@]} + ${#cards[@]})) = 0 ] || fail 126 "--with and --card: want --arch amd64"
  use_qemu10 qemu-system-arm qemu-system-aarch64
  programs=$(fetch debian.sh bookworm arm64 busybox-static iproute2 curl) || exit 126
  board=(-machine virt -cpu neoverse-n1) console=ttyAMA0
elif [ "$arch" != amd64 ]; then
  fail 126 "--arch $arch: want amd64 or arm64"
elif [ ${#cards[@]} != 0 ]; then
  [ "$(id -u)" = 0 ] || fail 126 "--card: want root, to make tap devices"
  use_qemu10 qemu-system-x86 qemu-system-x86_64
  qemu=(unshare --net "$here/cards.sh" "$work" "${cards[@]}" -- "${qemu[@]}")
  board=(-machine "q35,usb=off,vmport=off,sata=off" -cpu Nehalem)
else
  qemu=(qemu-system-x86_64)
  # With a thread for each CPU, QEMU 7.2 can run stale code after the kernel has patched itself, and Linux 6.12 panics.
  # The older kernels keep their threads, because their long tests need both cores.
  [ "$version" != 6.12 ] || threads=single
fi

kernel=$(fetch kernel.sh "$version" "$arch") || exit 126
PROGRAMS=$programs "$here/image.sh" "$kernel" "$work/image" "${with[@]}" -- "$@" || exit 126

# On a busy host, the self-tests of the kernel's cryptography can hang the boot.
machine=(-nodefaults -no-user-config -no-reboot -display none -pidfile "$work/pid" "${board[@]}" -accel "tcg,thread=$threads"
  -smp 2 -m "$memory" -kernel "$(echo "$kernel"/boot/vmlinuz-*)" -initrd "$work/image"
  -append "console=$console,115200 quiet loglevel=3 panic=-1 mitigations=off nokaslr no_timer_check cryptomgr.notests tsc=reliable random.trust_cpu=on rdinit=/init"
  -serial "file:$work/console" -device "virtio-serial-pci,max_ports=4"
  -chardev "file,id=out,path=$work/out" -device "virtserialport,chardev=out,name=out"
  -chardev "file,id=status,path=$work/status" -device "virtserialport,chardev=status,name=status" "${devices[@]}")
[ -z "$share" ] || machine+=(-virtfs "local,path=$(cd "$share" && pwd),mount_tag=host,security_model=none,multidevs=remap$read_only")

has_booted() { grep -qs '^booted' "$work/console"; }

end_hanging_boot() {
  local deadline=$((SECONDS + 180))
  while [ -p "$work/out" ] && ! has_booted; do
    if [ $SECONDS -ge $deadline ]; then
      kill "$(cat "$work/pid")"
      return
    fi
    sleep 0.5
  done
}

boot() { # boot: run the machine to its end, and set ended to QEMU's exit status
  rm -f "$work/console"
  mkfifo "$work/out"
  cat "$work/out" &
  end_hanging_boot &

  ended=0
  # Without --foreground, QEMU gets a process group of its own and survives an interrupt.
  timeout --foreground --kill-after=5 "$timeout" "${qemu[@]}" "${machine[@]}" </dev/null 2>"$work/errors" || ended=$?

  (exec 8<>"$work/out") # cat ends also where QEMU never opened it
  rm "$work/out"
  wait
}

# Now and then QEMU 10 leaves a CPU without its timer, and the boot hangs. SCRIPT has not begun then, so a second boot
# hides no fault of a test.
boot
if ! has_booted && [ "$ended" != 124 ]; then
  tail -n 5 "$work/console" "$work/errors" >&2 || true
  echo "virtual machine: it did not boot, and gets a second try" >&2
  boot
fi

status=$(tr -dc 0-9 2>/dev/null <"$work/status" || true)
[ -z "$status" ] || exit "$status"
tail -n 30 "$work/console" "$work/errors" >&2 || true
[ "$ended" != 124 ] || fail 124 "it was ended after $timeout s"
fail 125 "it ended without an exit status; above are the last lines of its console"
