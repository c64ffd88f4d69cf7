package cli

import (
	"strings"
	"testing"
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
		status, _, stderr := runDrover(strings.Fields("proxy " + test.line)...)
		if status != 2 || !strings.Contains(stderr, test.want) {
			t.Errorf("%s: status %d, %q; want 2, %q", test.line, status, stderr, test.want)
		}
	}
}
