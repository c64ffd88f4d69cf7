//go:build packages

package packages

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
)

// once runs a shell script in the new folder $PWD, unless another test has done so, and returns that folder.
func once(t *testing.T, name, script string, env ...string) string {
	t.Helper()

	folder := filepath.Join(work, name)
	cmd := exec.Command("flock", folder+".lock", "sh", "-ec", `[ ! -e "$0/done" ] || exit 0; mkdir -p "$0"; cd "$0"`+"\n"+script+"\ntouch done", folder)
	cmd.Env = append(os.Environ(), env...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("make %s: %v\n%s", name, err, out)
	}

	return folder
}

// newer returns a copy of drover's package with a higher version.
func newer(t *testing.T) string {
	t.Helper()
	const script = `dpkg-deb -R "$FILE" p; sed -i 's/^Version:.*/Version: 9/' p/DEBIAN/control; dpkg-deb -Znone -b p drover_9.deb`
	return filepath.Join(once(t, "newer", script, "FILE="+packageFile(t, "drover_*_amd64.deb")), "drover_9.deb")
}

// copyReleased puts the packages of a release on a machine, in the folder old. kind is deb or rpm.
func (m *machine) copyReleased(commit, kind string) {
	m.t.Helper()

	m.run("mkdir -p old")
	for _, file := range must.Get(filepath.Glob(release.Packages(m.t, commit) + "/*." + kind)) {
		m.copyIn(file)
		m.run("mv " + filepath.Base(file) + " old")
	}
}

// obstruct installs a package that owns a file of Drover's, so that dpkg fails while it unpacks Drover's.
func (m *machine) obstruct(path string) {
	m.t.Helper()
	m.write("obstacle/DEBIAN/control", "Package: obstacle\nVersion: 1\nArchitecture: all\nMaintainer: nobody\nDescription: in the way")
	m.write("obstacle"+path, "")
	m.run("dpkg-deb -b obstacle && rm -r obstacle && dpkg -i obstacle.deb")
}

// withFile makes NAME-2.deb on the machine: a copy of a package that also has the given file.
func (m *machine) withFile(name, path string) {
	m.t.Helper()
	m.run("dpkg-deb -R " + name + "_0*.deb copy")
	m.write("copy"+path, "")
	m.run("dpkg-deb -Znone -b copy " + name + "-2.deb && rm -r copy")
}

// fails runs a shell command that must fail with the given words in its output.
func (m *machine) fails(line, words string) {
	m.t.Helper()
	m.prints("("+line+") >/tmp/output 2>&1 || cat /tmp/output", words)
}

// killDpkg runs dpkg, and kills it and its maintainer script when that calls program with arguments that match pattern.
func (m *machine) killDpkg(arguments, program, pattern string) {
	m.t.Helper()
	m.write("/tmp/trap/"+program, `#!/bin/sh
case "$*" in `+pattern+`) kill -KILL $(cat /tmp/trap/pid) $PPID; exit 1 ;; esac
exec /usr/bin/`+program+` "$@"`)
	m.run("chmod +x /tmp/trap/*")
	m.prints(`PATH=/tmp/trap:$PATH sh -c 'echo $$ >/tmp/trap/pid; exec dpkg `+arguments+`'; echo "status $?"; rm -r /tmp/trap`, "status 137")
}
