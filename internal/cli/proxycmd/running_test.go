package proxycmd_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli"
	"github.com/drover-lvs/drover/internal/cli/proxycmd"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/test/must"
)

// TestCommandsActOnProxies runs two proxies and no director. No request is sent, so their servers need not exist.
func TestCommandsActOnProxies(t *testing.T) {
	folder, err := os.MkdirTemp("", "run") // short, for the sockets
	must.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })

	t.Setenv("DROVER_RUN", folder)
	file := filepath.Join(folder, "two.conf")
	text := "drover {\nproxy {\nagent_check 127.0.0.1:17000\n}\npool web {\nreal_server 192.0.2.12 80\n}\nsite * {\npool web\nmethod NOT GET { deny all }\n}\n}\n"
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	proxycmd.StartTwoProxies(t, file)

	for _, test := range []struct {
		line   string
		status int
		want   string
	}{
		{"status", 0, "has not tried 2 servers yet.\nNo client was seen lately"},
		{"status", 0, "gets through.\nNo director is running"},
		{"proxy status --json", 2, "--name one or two"},
		{"proxy status --json --name two", 0, `"sites": 0`},
		{"server disable 192.0.2.99", 1, "no such real server"},
		{"server disable 192.0.2.12", 0, "192.0.2.12:80 of pool default: disabled\n192.0.2.12:80 of pool web: disabled\n"},
		{"status", 0, "The pool web has no server that can answer"},
		{"server enable 192.0.2.12 --service web", 0, "192.0.2.12:80 of pool web: as configured\n"},
		{"drain default 192.0.2.11:80", 1, "use --last"},
		{"slowstart default 192.0.2.12:80 --over 0s", 0, "weight 1 of 1\n"},
		{"drain default 192.0.2.11:80", 0, "192.0.2.11:80 is drained of pool default\n"},
		{"checks --why 192.0.2.11", 0, "is set: disabled, weight 0"},
		{"reload --reason test", 0, "Proxy one has no file to read.\n" + file + " is in force in proxy two"},
		{"reload", 0, "warning: " + file + `:10: method: "NOT"`},
		{"proxy explain example.com -f " + file, 0, "warning: " + file},
		{"proxy check --strict " + file, 5, "warning: " + file},
		{"logs", 0, "The configuration was read: 0 sites, 1 pool: test"},
	} {
		var stdout, stderr strings.Builder
		env := &ui.Env{Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" }}
		status := cli.Run(env, strings.Fields("drover "+test.line))
		if status != test.status || !strings.Contains(stdout.String()+stderr.String(), test.want) {
			t.Errorf("%s: status %d, want %d and %q in:\n%s%s", test.line, status, test.status, test.want, &stdout, &stderr)
		}
	}
}
