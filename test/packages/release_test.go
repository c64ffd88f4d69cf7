//go:build packages

package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/test/must"
)

// TestLintian allows only the errors that deploy/nfpm/drover.lintian gives a reason for.
func TestLintian(t *testing.T) {
	t.Parallel()
	must.Run(t, "lintian", "--allow-root", "--fail-on=error", packageFile(t, "drover_*_amd64.deb"), packageFile(t, "drover-ipvsadm_*.deb"))
}

func TestLicencesAreInstalled(t *testing.T) {
	t.Parallel()

	for _, listing := range []string{
		must.Run(t, "dpkg-deb", "--contents", packageFile(t, "drover_*_amd64.deb")),
		must.Run(t, "rpm", "--query", "--list", "--package", packageFile(t, "drover-[0-9]*.x86_64.rpm")),
	} {
		for _, file := range []string{"doc/drover/copyright", "licenses/drover/LICENSES.txt", "licenses/drover/DEPENDENCIES.txt"} {
			if !strings.Contains(listing, "/usr/share/"+file+"\n") {
				t.Errorf("%s is not among:\n%s", file, listing)
			}
		}
	}
}

// releaseFiles are what "make release" writes, besides SHA256SUMS.
const releaseFiles = `DEPENDENCIES.txt LICENSES.txt
drover-VERSION-1.aarch64.rpm drover-VERSION-1.x86_64.rpm drover-ipvsadm-VERSION-1.noarch.rpm drover-ipvsadm_VERSION_all.deb
drover_VERSION_amd64.deb drover_VERSION_arm64.deb drover_VERSION_image_amd64.tar drover_VERSION_image_arm64.tar
drover_VERSION_linux_amd64.tar.gz drover_VERSION_linux_arm64.tar.gz`

// samePrograms unpacks a release's archives, packages and images, and compares their programs.
const samePrograms = `for cpu in amd64:x86_64 arm64:aarch64; do
	arch=${cpu%:*}
	mkdir -p $arch/archive $arch/rpm $arch/image
	tar -xf release/drover_*_linux_$arch.tar.gz -C $arch/archive --strip-components=1
	dpkg-deb -x release/drover_*_$arch.deb $arch/deb
	rpm2archive - <release/drover-[0-9]*.${cpu#*:}.rpm | tar -xz -C $arch/rpm
	tar -xf release/drover_*_image_$arch.tar -C $arch/image
	tar -xf $arch/image/$(jq -r '.[0].Layers[0]' $arch/image/manifest.json) -C $arch/image

	for form in deb rpm image; do cmp $arch/archive/drover $arch/$form/usr/sbin/drover; done
	for form in deb rpm; do cmp $arch/archive/ipvsadm $arch/$form/usr/lib/drover/ipvsadm; done
	cmp $arch/archive/ipvsadm $arch/image/usr/sbin/ipvsadm
	cmp $arch/archive/LICENSES.txt $arch/image/usr/share/doc/drover/LICENSES.txt
done
amd64/archive/drover version`

// TestRelease has two builders make a release of the last commit. They share no folder, cache or setting.
func TestRelease(t *testing.T) {
	const clone = `git -c advice.detachedHead=false clone -q "$SOURCE" . && `
	first, second := t.TempDir(), t.TempDir()

	shell(t, first, clone+"make -s release")
	shell(t, second, "umask 077; "+clone+"GOCACHE="+t.TempDir()+" GOAMD64=v3 GOFLAGS=-tags=other TZ=Asia/Shanghai make -s release")

	const check = "cd bin/release; sha256sum --check --quiet SHA256SUMS; cat SHA256SUMS"
	sums := shell(t, first, check)
	if diff := cmp.Diff(sums, shell(t, second, check)); diff != "" {
		t.Errorf("the releases differ (-first +second):\n%s", diff)
	}

	var names []string
	for line := range strings.Lines(sums) {
		names = append(names, strings.Fields(line)[1])
	}
	if diff := cmp.Diff(strings.Fields(strings.ReplaceAll(releaseFiles, "VERSION", version.Release)), names); diff != "" {
		t.Errorf("the files (-want +got):\n%s", diff)
	}

	want := "drover " + version.Release + "+" + shell(t, first, "git rev-parse --short=12 HEAD")
	if got := shell(t, filepath.Join(first, "bin"), samePrograms); got != want {
		t.Errorf("the program says %q, want %q", got, want)
	}

	if said := shell(t, first, "echo >>README.md; if make -s release 2>&1; then false; fi"); !strings.Contains(said, "M README.md") {
		t.Errorf("with an uncommitted change, make release says:\n%s", said)
	}
}

// shell runs a script in a folder, and returns its standard output.
func shell(t *testing.T, folder, script string) string {
	t.Helper()

	cmd := exec.CommandContext(t.Context(), "bash", "-e", "-o", "pipefail", "-c", script)
	cmd.Dir = folder
	cmd.Env = append(os.Environ(), "SOURCE="+must.Get(filepath.Abs("../..")))
	cmd.Stderr = t.Output()

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v\n%s", script, err, out)
	}

	return string(out)
}
