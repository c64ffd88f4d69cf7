#!/usr/bin/env bash
# run.sh [FLAG...]: compare the SNMP of virtual servers with keepalived's, in a virtual machine.
# FLAGs are the test binary's. TAGS=bench in the environment adds the benchmark.
set -euo pipefail
cd "$(dirname "$0")/../.."
export PATH="$PATH:/usr/sbin:/sbin"

timeout=${DROVER_KERNEL_TIMEOUT:-1530} # seconds
share=$(mktemp -d)
trap 'rm -rf "$share"' EXIT
CGO_ENABLED=0 go build -trimpath -ldflags=-w -o "$share/drover" ./cmd/drover
CGO_ENABLED=0 go test -c -trimpath -vet=off -tags "kernel61,${TAGS:-}" -o "$share/snmp.test" ./test/snmp
cat >"$share/guest.sh" <<'END'
#!/bin/sh
cp /host/drover /host/snmp.test /usr/bin/
modprobe ip_vs
DROVER=/usr/bin/drover exec snmp.test -test.v -patience=5m "$@"
END
with=()
for program in keepalived snmpd snmptrapd snmpbulkwalk nft; do with+=(--with "$(command -v $program)"); done
test/machine/run.sh --share-ro "$share" "${with[@]}" --mem 1536 --timeout "$timeout" "$share/guest.sh" -test.timeout="$((timeout - 30))s" "$@"
