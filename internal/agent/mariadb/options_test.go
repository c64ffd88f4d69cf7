package mariadb

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/test/need"
)

func TestSkipsSlaveStart(t *testing.T) {
	for options, want := range map[string]string{
		"--port=3306":                               "OFF",
		"--skip-slave-start":                        "ON",
		"--loose_skip_slave_start=1":                "ON",
		"--skip-slave-start --skip_slave_start=OFF": "OFF",
		"--skip-slave-start=0 --skip-slave-start":   "ON",
	} {
		if got := skipsSlaveStart(strings.Fields(options)); got != want {
			t.Errorf("%s: got %s, want %s", options, got, want)
		}
	}
}

func TestReadLogin(t *testing.T) {
	need.Programs(t, "my_print_defaults")

	const odd = ` a#b"c\n'd= `
	for text, want := range map[string]login{
		"[client]\npassword=secret # a comment":           {"root", "secret"},
		"[client]\nuser = admin\n[mysql]\npassword='a b'": {"admin", "a b"},
		"[mysqldump]\nuser=backup\npassword=other":        {"root", ""},
		"[client]\npassword=" + optionValue(odd):          {"root", odd},
	} {
		path := filepath.Join(t.TempDir(), "my.cnf")
		wantError(t, os.WriteFile(path, []byte(text+"\n"), 0o600), "<nil>")
		if got, err := readLogin(t.Context(), path, "root"); err != nil || got != want {
			t.Errorf("%q: got %q, %v, want %q", text, got, err, want)
		}
	}
}

func TestReadLoginNamesTheCause(t *testing.T) {
	need.Programs(t, "my_print_defaults")

	path := filepath.Join(t.TempDir(), "my.cnf")
	read := func(path string) error {
		_, err := readLogin(t.Context(), path, "root")
		return err
	}

	wantError(t, os.WriteFile(path, []byte("\ufeff[client]\r\npassword=secret\r\n"), 0o600), "<nil>")
	wantError(t, read(path), "byte-order mark")
	wantError(t, os.Chmod(path, 0o666), "<nil>")
	wantError(t, read(path), "chmod 600")
	wantError(t, read(filepath.Dir(path)), "is not a file")
}

func TestTLSIsVerifiedOnlyIfBothCan(t *testing.T) {
	old := &server{}
	current := &server{State: topology.State{Facts: topology.Facts{VerifiableTLS: true}}}
	if got := [3]bool{current.verifies(current), current.verifies(old), old.verifies(current)}; got != [3]bool{true} {
		t.Errorf("got %v, want only the first", got)
	}
}

func TestLastError(t *testing.T) {
	for text, want := range map[string]string{"a\nb": "b", "a\nERROR 1: near 'x\ny'": "ERROR 1: near 'x\ny'"} {
		if got := lastError(text); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
