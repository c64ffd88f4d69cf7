package system

import (
	"os"
	"os/exec"
	"strings"
	"testing"
	"unicode/utf8"
)

// TestDemoData: files and backups work together, the screen fits a terminal, and no file is left.
func TestDemoData(t *testing.T) {
	t.Parallel()
	folder, err := os.MkdirTemp("", "") // short, for the sockets in it
	if err != nil {
		t.Fatal(err)
	}
	demo := exec.CommandContext(t.Context(), program, "demo", "data", "--name", labPrefix()+"data")
	demo.Env = append(os.Environ(), "TMPDIR="+folder)
	out, err := demo.CombinedOutput()
	if err != nil || !strings.Contains(string(out), "All 3 checks hold.") {
		t.Fatalf("drover demo data: %v\n%s", err, out)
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
