#!/usr/bin/env bash
# run.sh: measure Drover beside ip_vs in a virtual machine without KVM.
#
# It builds this folder's benchmarks and drover as static binaries, boots the virtual machine with the
# folder that holds them, and passes its output through. The exit status is that of the benchmarks.
#
#   DROVER_KERNEL_VM  the script that boots the machine (test/machine/run.sh)
#   DROVER_BENCH, DROVER_BENCH_ROUNDS, DROVER_BENCH_SCALE, DROVER_BENCH_JSON
#                     as in test/bench/rounds/options.go
set -euo pipefail
cd "$(dirname "$0")/../../.."

vm=${DROVER_KERNEL_VM:-test/machine/run.sh}
timeout=1200 # seconds

share=$(mktemp -d)
trap 'rm -rf "$share"' EXIT
CGO_ENABLED=0 go build -trimpath -o "$share/" ./cmd/...
CGO_ENABLED=0 go test -c -tags bench -o "$share/bench.test" ./test/bench/kernel

given=()
for name in DROVER_BENCH DROVER_BENCH_ROUNDS DROVER_BENCH_SCALE DROVER_BENCH_JSON; do
  [ -z "${!name:-}" ] || given+=("$name=${!name}")
done
"$vm" --share-ro "$share" --mem 2048 --timeout "$timeout" test/bench/kernel/guest.sh "${given[@]}"
