#!/usr/bin/env bash
# kernel.sh [VERSION [ARCH]]: print the folder that holds one of Debian's kernels and its modules: 6.1 (Debian 12, the
# default), 5.10 (Debian 11) or 6.12 (Debian 13's; for amd64 as built for 12). The package is fetched once.
set -euo pipefail
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"

version=${1:-6.1} arch=${2:-amd64}
debian=$(dirname "$0")/debian.sh
cache=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/drover-machine
case $version/$arch in
  6.1/amd64) kernel=$cache/kernel meta=linux-image-amd64 ;;
  6.12/amd64) kernel=$cache/kernel-6.12 meta=linux-image-6.12-amd64 ;;
  5.10/*) exec "$debian" bullseye "$arch" "linux-image-$arch" ;;
  6.1/*) exec "$debian" bookworm "$arch" "linux-image-$arch" ;;
  6.12/*) exec "$debian" trixie "$arch" "linux-image-$arch" ;;
  *) echo "virtual machine: kernel $version: want 5.10, 6.1 or 6.12" >&2; exit 1 ;;
esac

# These two come from the host's own sources, which have the security updates.
apt=(-o APT::Sandbox::User=root)
mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9
if [ ! -e "$kernel/.whole" ]; then
  echo "virtual machine: fetching Debian's kernel $version once (up to 110 MB)" >&2
  rm -rf "$kernel" "$cache/package"
  mkdir -p "$kernel" "$cache/package"
  # apt has to know the package's present version.
  if [ "$(id -u)" = 0 ]; then apt-get "${apt[@]}" update -qq >/dev/null 2>&1 || true; fi
  package=$(apt-cache "${apt[@]}" depends "$meta" | sed -n "s/^ *Depends: \(linux-image-$version\.[^ ]*\)$/\1/p" || true)
  if [ -z "$package" ] || ! (cd "$cache/package" && apt-get -qq "${apt[@]}" download "$package" >/dev/null); then
    echo "virtual machine: Debian's package of Linux $version can't be fetched: look at apt's sources" >&2
    exit 1
  fi
  dpkg-deb -x "$cache/package/"*.deb "$kernel"
  depmod -b "$kernel" "$(ls "$kernel/lib/modules")"
  rm -rf "$cache/package"
  touch "$kernel/.whole"
fi
echo "$kernel"
