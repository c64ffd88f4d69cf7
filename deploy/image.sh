#!/usr/bin/env bash
# image.sh VERSION ARCH FILE: write an OCI image of Drover as a tar file, which docker, podman and skopeo load.
#
# The image has drover, ipvsadm and nothing else. They are built for ARCH, unless PROGRAM names a drover, which is then
# ipvsadm too. The same programs always result in the same image.
set -euo pipefail
version=$1 arch=$2 file=$(realpath -m "$3")
cd "$(dirname "$0")/.."
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
root=$work/root blobs=$work/image/blobs/sha256
umask 022

pack() { tar --create --sort=name --mtime=@0 --owner=0 --group=0 --numeric-owner "$@"; }
digest() { sha256sum "$1" | cut -d' ' -f1; }

# describe KIND FILE: copy the file to the blobs, and print the fields of its descriptor
describe() {
  cp "$2" "$blobs/$(digest "$2")"
  printf '"mediaType": "application/vnd.oci.image.%s", "digest": "sha256:%s", "size": %d' "$1" "$(digest "$2")" "$(stat -c %s "$2")"
}

mkdir -p "$blobs" "${file%/*}" "$root"/{etc/keepalived,run/drover/bpf,tmp,usr/sbin,usr/share/doc/drover,var/lib/drover}
chmod 1777 "$root/tmp"
if [ -n "${PROGRAM:-}" ]; then
  install -m 755 "$PROGRAM" "$root/usr/sbin/drover"
  ln -s drover "$root/usr/sbin/ipvsadm"
else
  deploy/build.sh "$arch" "$root/usr/sbin"
fi
for name in ipvsadm-save ipvsadm-restore; do ln -s ipvsadm "$root/usr/sbin/$name"; done
install -m 644 LICENSE deploy/licenses/{copyright,*.txt} "$root/usr/share/doc/drover/"
echo 'root:x:0:0:root:/:' >"$root/etc/passwd"
echo 'root:x:0:' >"$root/etc/group"
pack --directory "$root" --file "$work/layer.tar" etc run tmp usr var
gzip --no-name --keep "$work/layer.tar"

# Healthcheck is Docker's extension. Its times are in nanoseconds.
cat >"$work/config" <<END
{
  "architecture": "$arch",
  "os": "linux",
  "config": {
    "Entrypoint": ["drover"],
    "Cmd": ["director", "--log-console"],
    "Env": ["PATH=/usr/sbin", "STATE_DIRECTORY=/var/lib/drover"],
    "Healthcheck": {"Test": ["CMD", "drover", "ready"], "Interval": 5000000000, "Timeout": 5000000000},
    "Labels": {
      "org.opencontainers.image.title": "Drover",
      "org.opencontainers.image.version": "$version",
      "org.opencontainers.image.licenses": "Apache-2.0"
    }
  },
  "rootfs": {"type": "layers", "diff_ids": ["sha256:$(digest "$work/layer.tar")"]}
}
END
cat >"$work/manifest" <<END
{
  "schemaVersion": 2,
  "mediaType": "application/vnd.oci.image.manifest.v1+json",
  "config": {$(describe config.v1+json "$work/config")},
  "layers": [{$(describe layer.v1.tar+gzip "$work/layer.tar.gz")}]
}
END
cat >"$work/image/index.json" <<END
{
  "schemaVersion": 2,
  "manifests": [{
    $(describe manifest.v1+json "$work/manifest"),
    "annotations": {"io.containerd.image.name": "localhost/drover:$version", "org.opencontainers.image.ref.name": "$version"}
  }]
}
END
echo '{"imageLayoutVersion": "1.0.0"}' >"$work/image/oci-layout"
# "docker load" reads this file, unless it uses containerd's store.
cat >"$work/image/manifest.json" <<END
[{
  "Config": "blobs/sha256/$(digest "$work/config")",
  "RepoTags": ["localhost/drover:$version"],
  "Layers": ["blobs/sha256/$(digest "$work/layer.tar.gz")"]
}]
END
pack --directory "$work/image" --file "$work/image.tar" blobs index.json manifest.json oci-layout
mv "$work/image.tar" "$file"
