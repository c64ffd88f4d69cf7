package release

import "testing"

// pack does what a release's deploy/packages.sh did, for amd64 and with the program in the folder $2. It uses today's nfpm.
const pack = `repository=$(git rev-parse --show-toplevel)
cd "$2"
exec 9>lock
flock 9
if [ ! -d packages ]; then
	work=$(mktemp -d pack.XXXXXX)
	trap 'rm -rf "$2/$work"' EXIT
	export PROGRAM=$2/drover PAGES=pages ARCH=amd64 VERSION="$(./drover version | cut -d' ' -f2)"
	nfpm=$(sed -n 's/^nfpm="\(.*\)"$/\1/p' "$repository/deploy/packages.sh")

	cd "$work"
	git -C "$repository" archive "$1" deploy internal/lab/lamp/shop | tar x
	"$PROGRAM" pages pages
	ln -s deploy/scripts scripts
	mkdir packages

	for package in drover drover-ipvsadm; do
		rm -rf files
		DESTDIR=files deploy/install.sh $package
		sed -i '/^deb:$/a\  compression: none' deploy/nfpm/$package.yaml
		grep -q '^deb:$' deploy/nfpm/$package.yaml || echo 'deb: {compression: none}' >>deploy/nfpm/$package.yaml
		for kind in deb rpm; do
			$nfpm package --config deploy/nfpm/$package.yaml --packager $kind --target packages >&2
		done
	done
	mv packages "$2"
fi
printf %s "$2/packages"`

// Packages returns the folder with the .deb and .rpm files of a commit, from 0.2.0 on. It skips the test as Program does.
func Packages(t *testing.T, commit string) string {
	t.Helper()
	return run(t, "pack", pack, commit, folderOf(t, commit))
}
