#!/usr/bin/env bash
# demo-arm64.sh KERNEL: run drover demo, built for arm64, on Debian's arm64 kernel 6.1 or 6.12, in a virtual machine.
set -euo pipefail
cd "$(dirname "$0")/../.."

kernel=${1:?want a kernel: 6.1 or 6.12}
share=$(mktemp -d)
trap 'rm -rf "$share"' EXIT
CGO_ENABLED=0 GOARCH=arm64 go build -trimpath -ldflags=-w -o "$share/drover" ./cmd/drover

cat >"$share/guest.sh" <<'END'
#!/bin/sh
set -e
cp /host/drover /usr/bin/
echo "Linux $(uname -rm), booted in $(cat /run/boot-seconds) s"
exec drover demo
END
test/machine/run.sh --arch arm64 --kernel "$kernel" --share-ro "$share" --mem 2048 --timeout 2400 "$share/guest.sh"
