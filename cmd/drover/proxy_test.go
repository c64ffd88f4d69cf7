package main

import (
	"encoding/json"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/test/must"
)

func TestProxyWrongUsage(t *testing.T) {
	t.Setenv("DROVER_RUN", t.TempDir())
	for _, test := range []struct{ line, want string }{
		{"--listen 8080", "expected both --listen"},
		{"--listen 8080 --to a:1 -f x", "expected either -f FILE"},
		{"--listen 99999 --to a:1", `--listen "99999": expected [HOST:]PORT`},
		{"--listen 8080 --to http://a:1", `--to "http://a:1": expected HOST:PORT`},
		{"--listen 8080 --to 192.0.2.256:80", "expected HOST:PORT"},
		{"--listen 8080 --to localhost:8080", "the proxy's own address"},
		{"--listen 8080 --to a:1 --name ../x", `--name "../x": expected`},
		{"-f /nonexistent", "/nonexistent: no such file"},
	} {
		if status, _, stderr := runDrover(strings.Fields("proxy " + test.line)...); status != 2 || !strings.Contains(stderr, test.want) {
			t.Errorf("%s: status %d, %q; want 2, %q", test.line, status, stderr, test.want)
		}
	}
}

// TestCommandsActOnProxies runs two proxies and no director. No request is sent, so their servers need not exist.
func TestCommandsActOnProxies(t *testing.T) {
	folder, err := os.MkdirTemp("", "run") // short, for the sockets
	must.NoError(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(folder) })
	t.Setenv("DROVER_RUN", folder)
	file := filepath.Join(folder, "two.conf")
	text := "drover {\nproxy {\nagent_check 127.0.0.1:17000\n}\npool web {\nreal_server 192.0.2.12 80\n}\nsite * {\npool web\nmethod NOT GET { deny all }\n}\n}\n"
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	StartTwoProxies(t, file)
	for _, test := range []struct {
		line   string
		status int
		want   string
	}{
		{"status", 0, "has not tried 2 servers yet.\nNo director is running"},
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
		if status, stdout, stderr := runDrover(strings.Fields(test.line)...); status != test.status || !strings.Contains(stdout+stderr, test.want) {
			t.Errorf("%s: status %d, want %d and %q in:\n%s%s", test.line, status, test.status, test.want, stdout, stderr)
		}
	}
}

func TestProxyProblemReachesDirectorsVerdict(t *testing.T) {
	down := problem.Describe(problem.ProxyPoolDown, time.Time{}, status.Values{"pool": "web"})
	proxies := []runningProxy{{status: &proxy.Status{Verdict: status.Verdict{Level: status.Critical, Sentence: "down", Problems: []status.Problem{down}}}}}
	var out strings.Builder
	env := &environment{stdout: &out, getenv: func(string) string { return "" }}
	director := &status.Snapshot{Config: "file", Verdict: status.Verdict{Level: status.OK, Sentence: "All is well"}}
	var got status.Snapshot
	must.NoError(t, errors.Join(statusWithProxies(env, &screen{}, true, director, nil, proxies), json.Unmarshal([]byte(out.String()), &got)))
	if got.Config != "file" || got.Verdict.Level != status.Critical || got.Verdict.Sentence != "down" || len(got.Verdict.Problems) != 1 {
		t.Errorf("the status is %s", &out)
	}
}

// StartTwoProxies runs the proxy "one" from flags, and the proxy "two" with the checks of a file, until the test ends.
func StartTwoProxies(t *testing.T, file string) {
	t.Helper()
	for _, f := range []*proxyFlags{
		{name: "one", listen: "127.0.0.1:0", to: []string{"192.0.2.11:80", "192.0.2.12:80"}},
		{name: "two", file: file, checksOnly: true},
	} {
		o, err := proxyOptions(f, slog.New(slog.DiscardHandler))
		must.NoError(t, err)
		load := o.Load
		o.Load = func() (*model.Config, error) {
			c, err := load()
			if err == nil && f.checksOnly {
				c.AgentCheck = "127.0.0.1:0"
			}
			return c, err
		}
		p, err := proxy.Start(o)
		must.NoError(t, err)
		ended := make(chan struct{})
		go func() { defer close(ended); p.Run(t.Context()) }()
		t.Cleanup(func() { <-ended })
	}
}
