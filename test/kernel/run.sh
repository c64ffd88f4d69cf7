#!/usr/bin/env bash
# run.sh [FLAG...]: run this folder's tests on Linux 6.1, in a virtual machine without KVM.
#
# It builds the test and drover as static binaries, boots the virtual machine with the folder that
# holds them, passes its output through, and closes with "N passed, N failed". The exit status is 0
# only if tests ran and all passed, without FLAGs in at least 1,000 steps. FLAGs are the test binary's,
# such as -test.run=TestCommands, or -soak for all combinations and the long random runs.
#
#   DROVER_KERNEL_SEED     what the made-up cases begin with (by chance; it is printed)
#   DROVER_KERNEL_VERSION  another kernel, for the tests that don't compare with ip_vs
#   DROVER_KERNEL_VM       the script that boots the machine (test/machine/run.sh)
#   DROVER_KERNEL_TIMEOUT  seconds that the machine may run (3600)
set -euo pipefail
cd "$(dirname "$0")/../.."

vm=${DROVER_KERNEL_VM:-test/machine/run.sh}
timeout=${DROVER_KERNEL_TIMEOUT:-3600}

seed=${DROVER_KERNEL_SEED:-$((RANDOM * 32768 + RANDOM))}
share=$(mktemp -d)
trap 'rm -rf "$share"' EXIT
CGO_ENABLED=0 go build -trimpath -ldflags=-w -o "$share/drover" ./cmd/drover
CGO_ENABLED=0 go test -c -trimpath -vet=off -tags kernel61 -o "$share/kernel.test" ./test/kernel
cp -r test/kernel/testdata "$share/testdata"
cp -r internal/lvs/ipvsadm/testdata/{40-golden.txt,50-errors.txt,state} internal/lvs/schedule/testdata/fwmark.txt \
  internal/net/connsync/testdata/*.hex "$share/testdata/recordings/"
cp -r /usr/share/doc/keepalived/samples "$share/samples"

status=0
"$vm" ${DROVER_KERNEL_VERSION:+--kernel "$DROVER_KERNEL_VERSION"} --share-ro "$share" --with "$(command -v curl)" --with "$(command -v ethtool)" --with "$(command -v nft)" --with "$(command -v keepalived)" --with "$(command -v stdbuf)" \
  --cable virtio --cable virtio --cable virtio --cable virtio --cable e1000 --cable e1000 \
  --with /usr/libexec/coreutils/libstdbuf.so --mem 2048 --timeout "$timeout" test/kernel/guest.sh "$seed" "$timeout" "$@" |
  tee "$share/output" || status=$?

passed=$(grep -c '^ *--- PASS:' "$share/output" || true)
failed=$(grep -c '^ *--- FAIL:' "$share/output" || true)
if [ "$status" != 0 ] && [ "$failed" = 0 ]; then
  echo "test-kernel: the tests did not finish: exit status $status" >&2
  failed=1
elif [ "$passed" = 0 ] && [ "$failed" = 0 ]; then
  echo "test-kernel: no test ran" >&2
  failed=1
fi
steps=$(sed -n 's/^\([0-9]*\) steps, seed .*/\1/p' "$share/output")
if [ "$#" = 0 ] && [ "$failed" = 0 ] && [ "${steps:-0}" -lt 1000 ]; then
  echo "test-kernel: ${steps:-0} steps were compared, expected at least 1000" >&2
  failed=1
fi
echo "$passed passed, $failed failed"
[ "$failed" = 0 ]
