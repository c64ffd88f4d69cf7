package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cli/ui"
)

func TestProxyImportAndExport(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	for name, text := range map[string]string{
		"whole":   "listen web :8080\nmode http\nlog global\nserver s 192.0.2.1:80\n",
		"refused": "listen web :8080\nmode http\nhttp-request auth realm secret\nserver s 192.0.2.1:80\n",
		"keyless": "listen web\nmode http\nbind :8443 ssl crt /nowhere/a.pem\nserver s 192.0.2.1:80\n",
		"cut":     "server {\nlisten 80\n}",
		"empty":   "",
		"sites":   "drover {\nsite * {\nstatus 204\n}\n}\n",
		"files":   "drover {\nsite * {\nfiles /srv/www\n}\n}\n",
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, row := range []struct {
		command        string
		status         int
		stdout, stderr string // parts of them; an empty stdout is all of it
	}{
		{"import haproxy ./whole", 0, "real_server 192.0.2.1 80", "3 translated, 1 ignored, 0 refused"},
		{"import haproxy ./refused", 1, "deny all", "./refused:3: refused: http-request auth"},
		{"import haproxy ./refused --json", 1, `"closed": true`, ""},
		{"import haproxy ./keyless", 1, "certificate /nowhere/a.pem", "./keyless:1: refused: listen"},
		{"import nginx ./cut", 2, "", `./cut:2: expected ; after "listen"`},
		{"import nginx ./empty", 1, "", "no HTTP site"},
		{"import apache ./whole", 2, "", "expected haproxy or nginx"},
		{"export haproxy -f ./sites", 0, "return status 204", ""},
		{"export haproxy -f ./files", 1, "return status 503", "./files:2: refused: files"},
		{"export haproxy -f ./empty", 2, "", "site"},
	} {
		t.Run(row.command, func(t *testing.T) {
			var stdout, stderr strings.Builder
			env := &ui.Env{Stdin: strings.NewReader(""), Stdout: &stdout, Stderr: &stderr, Getenv: func(string) string { return "" }}

			status := Run(env, strings.Fields("drover proxy "+strings.ReplaceAll(row.command, "./", folder+"/")))
			report := strings.ReplaceAll(stderr.String(), folder+"/", "./")
			if status != row.status || !strings.Contains(stdout.String(), row.stdout) || row.stdout == "" && stdout.Len() > 0 || !strings.Contains(report, row.stderr) {
				t.Errorf("want %+v, got status %d:\n%s%s", row, status, &stdout, report)
			}
		})
	}
}
