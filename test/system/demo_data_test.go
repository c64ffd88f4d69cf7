package system

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"unicode/utf8"

	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowDemoData: files and backups work together, and verify finds a changed row.
func TestSlowDemoData(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	playDemo(t, "data", "All 5 checks hold.")
}

// TestSlowDemoProxy: two proxies behind a VIP dispatch by path, cookie and network, and hide a server's death.
func TestSlowDemoProxy(t *testing.T) {
	tier.Slow(t)
	t.Parallel()
	playDemo(t, "proxy", "All 7 checks hold.")
}

// playDemo runs a demo, and checks its summary, that its screen fits a terminal, and that no file is left.
func playDemo(t *testing.T, name, summary string) {
	t.Helper()

	folder, err := os.MkdirTemp("", "") // short, for the sockets in it
	if err != nil {
		t.Fatal(err)
	}

	demo := exec.CommandContext(t.Context(), program, "demo", name, "--name", labPrefix()+name)
	demo.Env = append(os.Environ(), "TMPDIR="+folder)

	out, err := demo.CombinedOutput()
	if err != nil || !strings.Contains(string(out), summary) {
		t.Fatalf("drover demo %s: %v\n%s", name, err, out)
	}

	for line := range strings.SplitSeq(string(out), "\n") {
		if utf8.RuneCountInString(line) > 80 {
			t.Errorf("over 80 columns: %s", line)
		}
	}

	if err := os.Remove(folder); err != nil {
		t.Errorf("something is left: %v", err)
	}
}
