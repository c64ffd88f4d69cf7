#!/usr/bin/env bash
# kernel.sh [VERSION]: print the folder that holds one of Debian's kernels and its modules: 6.1 (Debian 12, the default),
# 5.10 (Debian 11) or 6.12 (Debian 13's, built for 12). The package is fetched once.
set -euo pipefail
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"

version=${1:-6.1}
cache=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/drover-machine
meta=linux-image-amd64
case $version in
  6.1) kernel=$cache/kernel ;;
  5.10) kernel=$cache/kernel-5.10 ;;
  6.12) kernel=$cache/kernel-6.12 meta=linux-image-6.12-amd64 ;;
  *) echo "virtual machine: kernel $version: want 5.10, 6.1 or 6.12" >&2; exit 1 ;;
esac

apt=(-o APT::Sandbox::User=root)
use_debian11() { # give apt a source list and state of its own, so that the host's stay as they are
  local mirror own=$cache/package/apt
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m1 '/debian/$' || true)
  mkdir -p "$own"/{parts,lists/partial,cache}
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] ${mirror:-http://deb.debian.org/debian} bullseye main" >"$own/sources.list"
  apt+=(-o "Dir::Etc::sourcelist=$own/sources.list" -o "Dir::Etc::sourceparts=$own/parts" -o "Dir::State::lists=$own/lists"
    -o "Dir::Cache=$own/cache" -o Dir::State::status=/dev/null -o Acquire::Languages=none)
}

mkdir -p "$cache"
exec 9>"$cache/lock"
flock 9
if [ ! -e "$kernel/.whole" ]; then
  echo "virtual machine: fetching Debian's kernel $version once (up to 110 MB)" >&2
  rm -rf "$kernel" "$cache/package"
  mkdir -p "$kernel" "$cache/package"
  [ "$version" != 5.10 ] || use_debian11
  # apt has to know the package's present version.
  if [ "$(id -u)" = 0 ] || [ "$version" = 5.10 ]; then apt-get "${apt[@]}" update -qq >/dev/null 2>&1 || true; fi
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
