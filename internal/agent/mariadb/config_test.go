package mariadb

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
)

func wantError(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestBadBlocks(t *testing.T) {
	for lines, want := range map[string]string{
		"server b 192.0.2.2":                "<nil>",
		"":                                  "at least two",
		"server b":                          "expected a name and an address",
		"server b/c 192.0.2.2":              "expected a name of letters",
		"server b b.example":                "expected the IP address",
		"server b 127.0.0.1":                "expected the IP address",
		"server b 192.0.2.1":                "another server has",
		"server b 192.0.2.2\nvip 192.0.2.2": "is the address of b",
		"server b 192.0.2.2\npassword_file /a\ndefaults_file /b":                        "not both",
		"server b 192.0.2.2\nfailover auto\nwithout_replica wait\nfailover_limit 1 10m": "<nil>",
		"server b 192.0.2.2\nfailover on":                                               "expected manual or auto",
		"server b 192.0.2.2\nfailover_limit 0 1h":                                       "expected a count from 1",
		"server b 192.0.2.2\nfailover_limit 3":                                          "as in: failover_limit 3 30m",
	} {
		path := filepath.Join(t.TempDir(), "drover.conf")
		wantError(t, writeText(path, 0o600, "mariadb {\nserver a 192.0.2.1\n"+lines+"\n}\n"), "<nil>")
		_, err := daemon.Settings[Config](Kind(), path, syntax.Options{})
		wantError(t, err, want)
	}
}

func TestSecretFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "secret")
	for _, c := range []struct {
		text string
		mode os.FileMode
		want string
	}{
		{string(newSecret()) + "\r\n", 0o600, "<nil>"},
		{string(newSecret()), 0o640, "chmod 600"},
		{"", 0o600, "damaged"},
		{"v2:" + strings.Repeat("A", 26), 0o600, "newer Drover"},
	} {
		wantError(t, writeText(path, c.mode, c.text), "<nil>")
		_, err := readSecret(path)
		wantError(t, err, c.want)
	}
}
