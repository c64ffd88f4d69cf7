#!/usr/bin/env bash
# debian13.sh: run a command with the programs of Debian 13, such as MariaDB 11.8 and OpenSSH 10. It needs root.
#
#   debian13.sh COMMAND...   runs it in the current folder, with this machine's Go, caches and /tmp
#   debian13.sh --root       prints the folder of that Debian
#
# The first run installs Debian 13 in the user's cache, from DEBIAN_MIRROR if that is set. DEBIAN_PACKAGES names
# more packages, separated by commas; each such list gets a Debian of its own.
set -euo pipefail
export PATH="$PATH:/usr/sbin:/sbin"

packages=acl,age,attr,ca-certificates,curl,git,iproute2,jq,keepalived,mariadb-backup,mariadb-server,nftables
packages+=,openssh-client,openssh-server,procps,python3-minimal,libpython3-stdlib,redis-server,rsync,tcpdump,zstd
packages=$(tr , '\n' <<<"$packages${DEBIAN_PACKAGES:+,$DEBIAN_PACKAGES}" | LC_ALL=C sort -u | paste -sd,)
root=${XDG_CACHE_HOME:-$HOME/.cache}/drover/roots/trixie-$(cksum <<<"$packages" | cut -d' ' -f1)

install_root() {
  mkdir -p "${root%/*}"
  chmod 700 "${root%/*}" # it has setuid programs that nobody updates
  exec 9>"$root.lock"
  flock 9
  if [ ! -d "$root" ]; then
    echo "debian13: installing Debian 13 (only the first time)" >&2
    rm -rf "$root.new"
    # In namespaces of its own, the packages' scripts see no process of the host and leave no mount behind.
    unshare --mount --pid --mount-proc --kill-child debootstrap --variant=minbase --include="$packages" trixie "$root.new" \
      ${DEBIAN_MIRROR:+"$DEBIAN_MIRROR"} >"$root.log" 2>&1 || { tail "$root.log" >&2; exit 1; }
    rm -f "$root.log" "$root.new"/var/cache/apt/archives/*.deb
    mv "$root.new" "$root"
  fi
  exec 9>&-
}

# share FOLDER mounts the host's folder in the new root, together with those of its parents that Debian lacks.
share() {
  local folder=$1
  while [ ! -d "$root$(dirname "$folder")" ]; do folder=$(dirname "$folder"); done
  ! mountpoint -q "$new$folder" || return 0
  mkdir -p "$new$folder"
  mount --rbind "$folder" "$new$folder"
}

# enter COMMAND... runs in a mount namespace of its own. What the command writes outside the shared folders ends with it.
enter() {
  local here=$PWD go=() folder
  mapfile -t go < <(go env GOROOT GOMODCACHE GOCACHE)
  mount -t tmpfs -o mode=755 none /run
  new=/run/root
  mkdir "$new" /run/upper /run/work
  mount -t overlay -o "lowerdir=$root,upperdir=/run/upper,workdir=/run/work" none "$new"
  for folder in /proc /sys /dev /tmp "${TMPDIR:-/tmp}" "$(git rev-parse --show-toplevel 2>/dev/null || pwd)" "${go[@]}"; do
    [ ! -d "$folder" ] || share "$folder"
  done
  mount -t tmpfs -o mode=755 none "$new/run"
  cp /etc/hosts /etc/resolv.conf "$new/etc/"
  cd "$new"
  pivot_root . mnt # not chroot: ip netns and user namespaces need a real root
  cd "$here"
  PATH=/usr/sbin:/usr/bin:${go[0]}/bin
  hash -r
  umount --lazy /mnt
  exec "$@"
}

case ${1:-} in
  '') echo "usage: debian13.sh COMMAND... | --root" >&2; exit 2 ;;
  --root) install_root; echo "$root" ;;
  --enter) shift; enter "$@" ;;
  *) install_root; exec unshare --mount "$0" --enter "$@" ;;
esac
