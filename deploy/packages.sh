#!/usr/bin/env bash
# packages.sh VERSION ARCH... : write .deb and .rpm into bin/packages, from what install.sh installs.
set -euo pipefail
cd "$(dirname "$0")/.."
nfpm="go run github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1"
out=$PWD/bin/packages
export VERSION=$1 ARCH PROGRAM IPVSADM_PROGRAM PAGES=$out/pages
shift

rm -rf "$out"
mkdir -p "$out"
go run -trimpath ./cmd/drover pages "$PAGES"

for ARCH in "$@"; do
  files=$out/$ARCH
  mkdir "$files"
  PROGRAM=$files/drover IPVSADM_PROGRAM=$files/ipvsadm
  GOARCH=$ARCH go build -trimpath -ldflags=-s -o "$files/" ./cmd/...
  ln -s "$PWD/deploy/scripts" "$files/scripts"
  for package in drover drover-ipvsadm; do
    if [ -e "$out/${package}_done" ]; then continue; fi
    rm -rf "$files/files"
    DESTDIR=$files/files PREFIX=/usr deploy/install.sh "$package"
    for kind in deb rpm; do
      (cd "$files" && $nfpm package --config "$OLDPWD/deploy/nfpm/$package.yaml" --packager "$kind" --target "$out" >/dev/null)
    done
  done
  touch "$out/drover-ipvsadm_done" # it has no program of its own, and so is the same for all
  rm -rf "$files"
done
rm -rf "$PAGES" "$out"/*_done
ls -1 "$out"
