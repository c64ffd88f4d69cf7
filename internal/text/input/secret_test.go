package input

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestReadPassword(t *testing.T) {
	path := filepath.Join(t.TempDir(), "password")
	for text, want := range map[string]string{
		" a#b \n":                        " a#b ",
		"\xd6\xd0\n":                     "\xd6\xd0",
		"\ufeffpw\r\n":                   "pw",
		"\xff\xfep\x00w\x00\r\x00\n\x00": "pw",
	} {
		must.NoError(t, os.WriteFile(path, []byte(text), 0o600))
		if got, err := ReadPassword(path); err != nil || got != want {
			t.Errorf("%q: got %q, %v; want %q", text, got, err, want)
		}
	}

	if _, err := ReadPassword("/dev/zero"); err == nil || !strings.Contains(err.Error(), "at most 64 KiB") {
		t.Errorf("an endless file: got %v", err)
	}
}

// TestJoinedKeys: cat joins two lines if the first file lacks its last line end.
func TestJoinedKeys(t *testing.T) {
	const one = "-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----"
	path := filepath.Join(t.TempDir(), "chain")
	for _, between := range []string{"", " ", "\ufeff"} {
		must.NoError(t, os.WriteFile(path, []byte(one+between+one), 0o600))
		if got, err := ReadKeys(path); err != nil || string(got) != one+"\n"+one+"\n" {
			t.Errorf("joined by %q: got %q, %v", between, got, err)
		}
	}
}
