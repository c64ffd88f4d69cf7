#!/usr/bin/env bash
# run.sh KERNEL [FLAG...]: run this folder's tests on Linux 6.1 or 6.12, in a virtual machine with emulated cards. It
# needs root. FLAGs are the test binary's, such as -seed=N and -layouts=N.
#
#   DROVER_CARDS_PROGRAM   test this program, such as a release, instead of building one
#   DROVER_KERNEL_TIMEOUT  seconds that the machine may run (5400)
set -euo pipefail
cd "$(dirname "$0")/../.."
export PATH="$PATH:/usr/sbin:/sbin" CGO_ENABLED=0

kernel=${1:?want a kernel: 6.1 or 6.12}
shift
timeout=${DROVER_KERNEL_TIMEOUT:-5400}
share=$(mktemp -d)
trap 'rm -rf "$share"' EXIT

if [ -n "${DROVER_CARDS_PROGRAM:-}" ]; then
  cp "$DROVER_CARDS_PROGRAM" "$share/drover"
else
  go build -trimpath -ldflags=-w -o "$share/drover" ./cmd/drover
fi
go test -c -trimpath -vet=off -tags kernel61 -o "$share/cards.test" ./test/cards

cat >"$share/guest.sh" <<'END'
#!/bin/sh
set -e
cp /host/drover /host/cards.test /usr/bin/
modprobe bonding max_bonds=0
echo 2 >/proc/sys/net/core/fb_tunnels_only_for_init_net # no tunl0 in each namespace
modprobe -a virtio_net igb vmxnet3 e1000e veth bridge 8021q ipip ip6_tunnel ip_vs ip_vs_rr
echo "Linux $(uname -r), booted in $(cat /run/boot-seconds) s"
exec cards.test -test.v "$@"
END

# A bond takes two cards, and TestPair has two bonds of igb. The PCI bus has no room for more.
cards=()
for model in igb igb igb igb vmxnet3 vmxnet3 e1000e e1000e virtio virtio; do cards+=(--card "$model"); done

test/machine/run.sh --kernel "$kernel" --share-ro "$share" --with "$(command -v ethtool)" "${cards[@]}" --mem 2048 \
  --timeout "$timeout" "$share/guest.sh" -test.timeout="$((timeout - 30))s" "$@"
