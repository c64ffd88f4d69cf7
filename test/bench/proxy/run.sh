#!/usr/bin/env bash
# run.sh: count the requests that a proxy loses after a server has left the pool. It needs root.
#
# Drover runs on this host, in network namespaces. keepalived and ip_vs run in the virtual machine.
set -euo pipefail
cd "$(dirname "$0")/../../.."

share=$(mktemp -d)
trap 'rm -rf "$share"' EXIT
CGO_ENABLED=0 go build -trimpath -tags bench -o "$share/" ./cmd/drover ./test/bench/proxy
PATH=$share:$PATH unshare --net --pid --fork --mount-proc test/bench/proxy/site.sh drover \
  reschedule_conn=1 reschedule_conn=0 expire_nodest_conn=1
test/machine/run.sh --share-ro "$share" --with "$(command -v keepalived)" test/bench/proxy/site.sh keepalived \
  conn_reuse_mode=0 conn_reuse_mode=2 conn_reuse_mode=1 expire_nodest_conn=1
