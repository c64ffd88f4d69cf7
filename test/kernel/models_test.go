//go:build kernel61

package kernel

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/madeup"
	"github.com/drover-lvs/drover/test/must"
)

const (
	madeUpFiles = 200 // that the soak compares
	together    = 25  // of them in one, because keepalived takes seconds to begin here
)

// modelDifferences are what keepalived's model has, at the same place, where Drover has something else on purpose.
var modelDifferences = []struct{ keepalived, drover, reason string }{
	{"  quorum 0 4294967295", "  quorum 1 0", "all weights are 0, and keepalived takes 1 from a hysteresis of 0"},
	{"  timeout 0", "  timeout ", "keepalived's further hosts of an SMTP_CHECK have no time to answer in"},
}

// noAsYes are lines that keepalived 2.2.7 takes for their opposite.
var noAsYes = regexp.MustCompile(`(?m)^\t(alpha|omega|ha_suspend) (no|off|false)$`)

// TestModels compares what keepalived's own samples and made-up files come to.
func TestModels(t *testing.T) {
	kernel := newKernel(t)
	folder := t.TempDir()
	t.Run("samples", func(t *testing.T) {
		samples, err := filepath.Glob("samples/keepalived.conf*")
		if err != nil || len(samples) < 20 {
			t.Fatalf("%d samples, %v", len(samples), err)
		}

		compared := 0
		for _, file := range samples {
			text, err := os.ReadFile(file)
			must.NoError(t, err)
			if !strings.Contains(string(text), "virtual_server") { // keepalived has no checks to dump, and ends
				continue
			}

			compared++
			if compared%amount(5, 1) != 0 {
				continue
			}
			if _, ok := compareModels(t, kernel, folder, filepath.Base(file), string(text)); !ok {
				t.Errorf("%s: keepalived crashes on it", file)
			}
		}
	})

	for from := 0; from < amount(together, madeUpFiles); from += together {
		t.Run(fmt.Sprintf("made up from %d", from), func(t *testing.T) {
			if facts := compareMadeUp(t, kernel, folder, from, from+together); facts < 300 {
				t.Errorf("keepalived dumps %d facts: want 300 or more", facts)
			}
		})
	}
}

// compareMadeUp compares some files in one. Where keepalived crashes, their halves are compared,
// down to the file that does it.
func compareMadeUp(t *testing.T, d *director, folder string, from, to int) int {
	t.Helper()

	var text strings.Builder
	for i := from; i < to; i++ {
		text.WriteString(apart(madeup.File(uint64(i)), i%together))
	}

	n, ok := compareModels(t, d, folder, fmt.Sprintf("made up %d to %d", from, to-1), text.String())
	switch {
	case ok:
		return n
	case to-from == 1:
		t.Logf("keepalived crashes on made-up file %d", from)
		return 0
	}

	half := (from + to) / 2
	return compareMadeUp(t, d, folder, from, half) + compareMadeUp(t, d, folder, half, to)
}

var (
	madeUpVIP   = regexp.MustCompile(`(virtual_server 192\.0\.2\.|virtual_server fwmark )(\d)\b`)
	madeUpEntry = regexp.MustCompile(`(?m)^(\t203\.0\.113\.\S+ |\tfwmark )(\d+)$`) // of a group
	madeUpGroup = regexp.MustCompile(`(virtual_server_group|virtual_server group) G(\d)`)
)

// apart gives the virtual servers of a made-up file other names, marks and ports than those of its neighbours have.
func apart(text string, n int) string {
	text = noAsYes.ReplaceAllString(text, "")
	text = madeUpVIP.ReplaceAllString(text, fmt.Sprintf("${1}%d${2}", n+1))
	text = madeUpEntry.ReplaceAllString(text, fmt.Sprintf("${1}%d${2}", n+1))
	return madeUpGroup.ReplaceAllString(text, fmt.Sprintf("${1} G%d_${2}", n))
}

// compareModels returns how many facts keepalived has dumped; false if it crashes.
func compareModels(t *testing.T, d *director, folder, name, text string) (int, bool) {
	t.Helper()

	file := filepath.Join(folder, "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	must.NoError(t, os.WriteFile(file, []byte(withoutWrong(t, file, text)), 0o644))

	dump, ok := dumped(t, d, folder, file)
	if !ok {
		return 0, false
	}
	if !strings.HasPrefix(name, "made up") { // those have errors, by which keepalived loses its place: see TestDumps
		compareDumps(t, dump, ownDump(t, file))
	}

	want := dumpFacts(dump)
	got := shownFacts(t, file)
	for i := range min(len(want), len(got)) {
		for _, d := range modelDifferences {
			if want[i] == d.keepalived && strings.HasPrefix(got[i], d.drover) {
				want[i] = got[i]
			}
		}
	}

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("%s (-keepalived +drover):\n%s", name, diff)
	}

	return len(want), true
}

// withoutWrong leaves out the lines that both refuse. Of many a value that it can't read keepalived
// makes 0, also of a quorum, where Drover stays with what holds without the line.
func withoutWrong(t *testing.T, file, text string) string {
	t.Helper()

	out, err := exec.Command(os.Getenv("DROVER"), "config", "check", "--json", "-f", file).Output()
	if exit := (*exec.ExitError)(nil); err != nil && !errors.As(err, &exit) {
		t.Fatal(err)
	}

	var findings []struct {
		Line     int
		Severity string
	}

	must.NoError(t, json.Unmarshal(out, &findings))
	lines := strings.Split(text, "\n")
	for _, f := range findings {
		if f.Severity == "error" && !opensBlock(lines[f.Line-1:]) {
			lines[f.Line-1] = ""
		}
	}

	return strings.Join(lines, "\n")
}

// opensBlock reports whether the first of the lines begins a block, there or on the next that is no comment.
func opensBlock(lines []string) bool {
	if strings.Contains(lines[0], "{") {
		return true
	}

	for _, line := range lines[1:] {
		line = strings.TrimSpace(line)
		if line != "" && line[0] != '!' && line[0] != '#' {
			return line[0] == '{'
		}
	}

	return false
}
