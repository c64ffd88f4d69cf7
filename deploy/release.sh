#!/usr/bin/env bash
# release.sh VERSION ARCH... : write the files of a release into bin/release. CONTRIBUTING.md has the steps around it.
set -euo pipefail
cd "$(dirname "$0")/.."
version=$1
shift
umask 022

changes=$(git status --porcelain)
if [ -n "$changes" ]; then
  printf 'release: nobody could build these changes again. Commit or remove them:\n%s\n' "$changes" >&2
  exit 1
fi

SOURCE_DATE_EPOCH=$(git log -1 --format=%ct)
export SOURCE_DATE_EPOCH

# The folder gets its name last, so a release that has failed leaves none.
out=bin/release
rm -rf $out
mkdir -p bin
work=$(mktemp -d bin/release.XXXXXX)
trap 'rm -rf "$work"' EXIT
files=$work/files
mkdir "$files"

# archive ARCH writes the programs and their licences as a tar file, for machines without a package.
archive() {
  local name=drover_${version}_linux_$1
  deploy/build.sh "$1" "$work/$name"
  install -m 644 -t "$work/$name" LICENSE deploy/licenses/{copyright,*.txt}
  tar --create --sort=name --mtime="@$SOURCE_DATE_EPOCH" --owner=0 --group=0 --numeric-owner --directory "$work" "$name" |
    gzip --no-name >"$files/$name.tar.gz"
}

deploy/packages.sh "$version" "$@" >/dev/null
cp bin/packages/* deploy/licenses/*.txt "$files"

for arch in "$@"; do
  archive "$arch"
  deploy/image.sh "$version" "$arch" "$files/drover_${version}_image_$arch.tar"
done

(cd "$files" && LC_ALL=C && sha256sum -- * >../SHA256SUMS)
mv "$work/SHA256SUMS" "$files"
mv "$files" $out
ls -1 $out
