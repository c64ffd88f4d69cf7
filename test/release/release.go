// Package release builds older versions of drover from git's history, for tests of what those
// stored and how they work beside this one.
package release

import (
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// The commits of the releases.
const (
	V010 = "a01042e"
	V020 = "2d296ec"
	V030 = "7b0bdf57"
	V040 = "d3eadc35"
)

// build makes bin/releases/COMMIT/drover unless it exists. The lock lets the tests of several packages share one build.
const build = `cd "$(git rev-parse --show-toplevel)"
folder=$PWD/bin/releases/$1
mkdir -p "$folder"
exec 9>"$folder/lock"
flock 9
if [ ! -x "$folder/drover" ]; then
	source=$(mktemp -d)
	trap 'rm -rf "$source"' EXIT
	git archive "$1" | tar x -C "$source"
	go build -C "$source" -trimpath -buildvcs=false -ldflags='-s -w' -o "$folder/new" ./cmd/drover
	mv "$folder/new" "$folder/drover"
fi
printf %s "$folder"`

// Program returns the path of drover as a commit has it. It skips the test in a clone without that commit.
func Program(t *testing.T, commit string) string {
	t.Helper()
	return filepath.Join(folderOf(t, commit), "drover")
}

// folderOf builds a commit's program, and returns its folder.
func folderOf(t *testing.T, commit string) string {
	t.Helper()

	if exec.Command("git", "cat-file", "-e", commit).Run() != nil {
		t.Skipf("git's history lacks %s: run git fetch --unshallow", commit)
	}

	return run(t, "build", build, commit)
}

// run runs a shell script, and returns its standard output.
func run(t *testing.T, name, script string, args ...string) string {
	t.Helper()

	var log bytes.Buffer
	cmd := exec.Command("sh", append([]string{"-ec", script, name}, args...)...)
	cmd.Env = append(os.Environ(), "CGO_ENABLED=0")
	cmd.Stderr = &log

	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s %s: %v\n%s", name, args[0], err, &log)
	}

	return string(out)
}
