#!/usr/bin/env bash
# packages.sh VERSION ARCH... : write .deb and .rpm into bin/packages, from what install.sh installs.
set -euo pipefail
cd "$(dirname "$0")/.."
nfpm="go run github.com/goreleaser/nfpm/v2/cmd/nfpm@v2.49.1"
out=$PWD/bin/packages
export VERSION=$1 ARCH PROGRAM IPVSADM_PROGRAM PAGES=$out/pages
shift
umask 022

# The last commit gives the packages their date and their maintainer, so that two builds of it are equal.
export SOURCE_DATE_EPOCH=${SOURCE_DATE_EPOCH:-$(git log -1 --format=%ct 2>/dev/null || date +%s)}
export MAINTAINER=${MAINTAINER:-$(git log -1 --format='%cn <%ce>' 2>/dev/null || echo 'The Drover authors <drover@localhost>')}

# changelogs PACKAGE FOLDER writes Drover's changelog as NEWS, and the one in Debian's format that each .deb must have.
changelogs() {
  gzip -9 --no-name <CHANGELOG.md >"$2/NEWS.gz"
  gzip -9 --no-name >"$2/changelog.gz" <<END
$1 ($VERSION) unstable; urgency=medium

  * NEWS.gz has the changes, and the steps of an upgrade.

 -- $MAINTAINER  $(date --utc --rfc-email --date="@$SOURCE_DATE_EPOCH")
END
}

rm -rf "$out"
mkdir -p "$out"
go run -trimpath ./cmd/drover pages "$PAGES"

for ARCH in "$@"; do
  files=$out/$ARCH
  mkdir "$files"
  PROGRAM=$files/drover IPVSADM_PROGRAM=$files/ipvsadm
  deploy/build.sh "$ARCH" "$files"
  ln -s "$PWD/deploy" "$files/deploy"
  for package in drover drover-ipvsadm; do
    if [ -e "$out/${package}_done" ]; then continue; fi
    rm -rf "$files/files"
    DESTDIR=$files/files PREFIX=/usr deploy/install.sh "$package"
    changelogs "$package" "$files/files/usr/share/doc/$package"
    find "$files/files" -exec touch --no-dereference --date="@$SOURCE_DATE_EPOCH" {} + # nfpm keeps the times of a tree
    for kind in deb rpm; do
      (cd "$files" && $nfpm package --config "deploy/nfpm/$package.yaml" --packager "$kind" --target "$out" >/dev/null)
    done
  done
  touch "$out/drover-ipvsadm_done" # it has no program of its own, and so is the same for all
  rm -rf "$files"
done
rm -rf "$PAGES" "$out"/*_done
ls -1 "$out"
