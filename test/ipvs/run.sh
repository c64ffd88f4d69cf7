#!/usr/bin/env bash
# run.sh KERNEL [FLAG...]: test Drover on ip_vs beside keepalived, in a virtual machine with Linux 5.10 or 6.1.
# FLAGs are the test binary's. TAGS=bench in the environment adds the benchmark.
set -euo pipefail
cd "$(dirname "$0")/../.."
export PATH="$PATH:/usr/sbin:/sbin"

kernel=${1:?want a kernel: 5.10 or 6.1}
shift
timeout=${DROVER_KERNEL_TIMEOUT:-1530} # seconds
share=$(mktemp -d)
trap 'rm -rf "$share"' EXIT
CGO_ENABLED=0 go build -trimpath -ldflags=-w -o "$share/drover" ./cmd/drover
CGO_ENABLED=0 go test -c -trimpath -vet=off -tags "kernel61,${TAGS:-}" -o "$share/ipvs.test" ./test/ipvs
cat >"$share/guest.sh" <<'END'
#!/bin/sh
cp /host/drover /host/ipvs.test /usr/bin/
exec ipvs.test -test.v "$@"
END
echo "Drover on ip_vs on Linux $kernel"
test/machine/run.sh --kernel "$kernel" --share-ro "$share" --with "$(command -v keepalived)" --with "$(command -v nft)" \
  --mem 1536 --timeout "$timeout" "$share/guest.sh" -test.timeout="$((timeout - 30))s" "$@"
