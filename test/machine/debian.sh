#!/usr/bin/env bash
# debian.sh SUITE ARCH PACKAGE...: print a folder that holds packages of any Debian release, unpacked, with all that
# they need. A linux-image-* package brings only its kernel. They are fetched once; the host's apt state is untouched.
set -euo pipefail
export LC_ALL=C PATH="$PATH:/usr/sbin:/sbin"

suite=$1 arch=$2
shift 2
cache=${XDG_CACHE_HOME:-${HOME:-/tmp}/.cache}/drover-machine
folder=$cache/$(IFS=_ && echo "${suite}_${arch}_$*")

own_apt() { # own_apt FOLDER: give apt a source list and a state of its own, in which nothing is installed
  local own=$1 mirror
  # shellcheck disable=SC2016 # apt expands it
  mirror=$(apt-get indextargets --no-release-info --format '$(REPO_URI)' | grep -m1 '/debian/$' || true)
  mirror=${mirror:-http://deb.debian.org/debian}

  mkdir -p "$own"/{parts,lists/partial,cache/archives/partial}
  echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] $mirror $suite main" >"$own/sources.list"
  printf '#clear %s;\n' APT::Update::Post-Invoke APT::Update::Post-Invoke-Success >"$own/apt.conf" # the host's hooks
  apt=(-c "$own/apt.conf" -o APT::Sandbox::User=root -o Debug::NoLocking=1 -o Acquire::Languages=none
    -o "Dir::Etc::sourcelist=$own/sources.list" -o "Dir::Etc::sourceparts=$own/parts" -o "Dir::Cache=$own/cache"
    -o "Dir::State::lists=$own/lists" -o Dir::State::status=/dev/null
    -o "APT::Architecture=$arch" -o "APT::Architectures=$arch")
}

kernel_parts() { # kernel_parts PACKAGE: the packages of one kernel version that it depends on
  apt-cache "${apt[@]}" depends "$1" | sed -nE 's/^ *(Pre)?Depends: (linux-(image|binary|modules|base)-[0-9].*)/\2/p'
}

download() { # download PACKAGE...: into the current folder, which is apt's folder of archives
  local image parts
  if [[ $1 != linux-image-* ]]; then
    apt-get "${apt[@]}" -qq -y --download-only --no-install-recommends install "$@"
    return
  fi

  image=$(kernel_parts "$1" | grep ^linux-image-) || return
  mapfile -t parts < <(kernel_parts "$image")
  apt-get "${apt[@]}" -qq download "$image" "${parts[@]}"
}

mkdir -p "$cache"
exec 9>"$folder.lock"
flock 9
if [ ! -e "$folder/.whole" ]; then
  echo "virtual machine: fetching $* of Debian $suite for $arch, once" >&2
  rm -rf "$folder"
  own_apt "$folder/.apt"
  cd "$folder/.apt/cache/archives"
  if ! apt-get "${apt[@]}" -qq update >&2 || ! download "$@" >&2; then
    echo "virtual machine: $* can't be fetched: look at apt's sources" >&2
    exit 1
  fi

  for package in *.deb; do dpkg-deb -x "$package" "$folder"; done
  cd "$folder"
  [ -e lib ] || ln -s usr/lib lib
  [[ $1 != linux-image-* ]] || depmod -b "$folder" "$(ls lib/modules)"
  rm -rf .apt
  touch .whole
fi
echo "$folder"
