package examine

import (
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"
)

func TestFIFOIsRefused(t *testing.T) {
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	if err := unix.Mkfifo(file, 0o600); err != nil {
		t.Fatal(err)
	}

	err := new(source).readFile(NewReport(), &Options{File: file})
	if err == nil || !strings.Contains(err.Error(), "expected a regular file") {
		t.Errorf("got %v, want a refusal", err)
	}
}
