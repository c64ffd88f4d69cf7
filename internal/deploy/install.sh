# Installs Drover from the tar file on standard input. It has either drover.deb, or the program with the sources of
# the package, of which this makes one: so apt knows Drover, and the package's own scripts upgrade what runs.
: "${state?}" "${source?}" "${payload?}" "${release?}"

work=/var/tmp/drover-deploy.$source
rm -rf "$work"
mkdir -m 700 "$work"
trap 'rm -rf "$work"' EXIT
cd "$work"
tar -x --no-same-owner
echo "$source  $payload" | sha256sum --check --quiet
# With only=check it installs nothing, and fails if the new version could not take the running director's place.
if [ "${only:-}" = check ]; then
  if [ "$payload" = program ]; then
    sh deploy/scripts/postinstall.sh check "$work/program"
  else
    dpkg-deb --raw-extract drover.deb root
    [ -x root/usr/sbin/drover ] || exit 0 # /var/tmp has noexec: the package checks when it is installed
    sh root/DEBIAN/postinst check "$work/root/usr/sbin/drover"
  fi
  exit
fi
if [ "$payload" = program ]; then
  ./program pages pages
  if [ -e ipvsadm ]; then export IPVSADM_PROGRAM=ipvsadm; fi
  PROGRAM=program PAGES=pages DESTDIR=root bash deploy/install.sh drover
  rm -f program ipvsadm
  install -d root/DEBIAN root/etc/drover
  install -D -m 644 -t root/etc/logrotate.d deploy/logrotate/drover-proxy
  echo /etc/logrotate.d/drover-proxy >root/DEBIAN/conffiles
  install deploy/scripts/postinstall.sh root/DEBIAN/postinst
  install deploy/scripts/preremove.sh root/DEBIAN/prerm
  install deploy/scripts/postremove.sh root/DEBIAN/postrm
  cat >root/DEBIAN/control <<END
Package: drover
Version: $release
Architecture: $(dpkg --print-architecture)
Maintainer: The Drover authors <drover@localhost>
Section: net
Depends: iproute2, mount
Description: Linux Virtual Server cluster in one program
END
  dpkg-deb -Znone --root-owner-group --build root drover.deb
  rm -r root
fi
record() {
  echo "{\"Source\":\"$source\",\"Program\":\"$1\"}" >"$state/installed.new"
  mv "$state/installed.new" "$state/installed.json"
}
mkdir -p "$state"
record ''
# dpkg does not wait for its lock, which unattended-upgrades holds on a machine that has just booted.
for attempt in $(seq 150); do
  if dpkg --force-confold --install drover.deb >log 2>&1; then break; fi
  if [ "$attempt" = 150 ] || ! grep -q ' locked by ' log; then cat log >&2; exit 1; fi
  sleep 2
done
# The package goes on with the old program where the new one can't start, and says so.
if grep '^drover: ' log >&2; then exit 1; fi
record "$(sha256sum </usr/sbin/drover | cut -d ' ' -f 1)"
