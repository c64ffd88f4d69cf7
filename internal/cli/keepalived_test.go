package cli

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/cli/version"
	"github.com/drover-lvs/drover/test/must"
)

// TestKeepalivedName runs the program by the name keepalived. The numbers are those that keepalived 2.2.7 prints.
func TestKeepalivedName(t *testing.T) {
	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte("global_defs {\n router_id lvs1\n}\n"), 0o644))

	const banner, refusal = "Keepalived v2.2.7 compatible: this is Drover " + version.Release, "this is Drover, which answers only"
	for _, row := range []struct {
		args           string
		status         int
		stdout, stderr string // a part of each
	}{
		{"-v", 0, "", banner},
		{"--version", 0, "", "--enable-json"},
		{"--signum=STOP", 0, "15\n", ""},
		{"--signum=RELOAD", 0, "1\n", ""},
		{"--signum=DATA", 0, "10\n", ""},
		{"--signum STATS", 0, "12\n", ""},
		{"--signum JSON", 0, "36\n", ""},
		{"--signum=STATS_CLEAR", 0, "63\n", ""},
		{"--signum=TDUMP", 1, "", `"TDUMP": expected STOP`},
		{"--signum", 2, "", "needs an argument"},
		{"-t -f " + file, 0, "0 virtual servers", ""},
		{"-tf " + file + ".missing", 4, "", "no such file"},
		{"director -t -f " + file, 0, "0 virtual servers", ""},
		{"", 2, "", refusal},
		{"-D -f " + file, 2, "", refusal},
		{"status", 2, "", refusal},
	} {
		var stdout, stderr bytes.Buffer
		env := ui.SystemEnv()
		env.Stdout = &stdout
		env.Stderr = &stderr

		status := Run(env, strings.Fields("/usr/sbin/keepalived "+row.args))
		has := func(got *bytes.Buffer, part string) bool {
			return strings.Contains(got.String(), part) && (part != "" || got.Len() == 0)
		}
		if status != row.status || !has(&stdout, row.stdout) || !has(&stderr, row.stderr) {
			t.Errorf("keepalived %s: status %d, %q, %q; want %d, %q, %q",
				row.args, status, &stdout, &stderr, row.status, row.stdout, row.stderr)
		}
	}
}
