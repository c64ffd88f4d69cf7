#!/usr/bin/env bash
# machine.sh: test the packages that talk to the kernel on Debian 11's Linux 5.10, in a virtual machine.
set -euo pipefail
cd "$(dirname "$0")/../.."
export PATH="$PATH:/usr/sbin:/sbin" CGO_ENABLED=0
share=$(mktemp -d)
trap 'rm -rf "$share"' EXIT

go test -c -trimpath -vet=off -o "$share/" ./internal/sys/{namespace,process,rtnl} ./internal/net/{announce,control} \
  ./internal/agent/filesync/disk
cat >"$share/guest.sh" <<'END'
#!/bin/sh
status=0
for test in /host/*.test; do
  echo "$test"
  cp "$test" /tmp/test && /tmp/test -test.short || status=1
done
exit $status
END
test/machine/run.sh --kernel 5.10 --share-ro "$share" --with "$(command -v nft)" "$share/guest.sh"
