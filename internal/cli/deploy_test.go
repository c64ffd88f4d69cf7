package cli

import (
	"os"
	"strings"
	"testing"
)

// These mistakes are found before ssh runs.
func TestDeployRefuses(t *testing.T) {
	t.Chdir(t.TempDir())
	t.Setenv("PATH", "")
	if err := os.WriteFile("mine.conf", []byte("vip 192.0.2.300\n"), 0o644); err != nil {
		t.Fatal(err)
	}

	for args, want := range map[string]struct {
		status int
		text   string
	}{
		"init --vip 192.0.2.100":              {2, "expected the machines"},
		"init --app shop web1":                {2, "pass --vip"},
		"init --app wordpres web1":            {2, "expected wordpress, shop"},
		"init -- web1;reboot":                 {2, "expected a destination for ssh"},
		"init -f mine.conf web1":              {1, "mine.conf exists"},
		"init --vip 192.0.2.100 --app shop a": {1, "ssh is not installed"},
		"apply":                               {1, "drover deploy init writes it"},
		"apply -f mine.conf":                  {1, "mine.conf:1: vip: expected an IPv4 address"},
	} {
		_, stderr, status := typed(t, append([]string{"deploy"}, strings.Fields(args)...)...)
		if status != want.status || !strings.Contains(stderr, want.text) {
			t.Errorf("%s: got status %d and %q, want %v", args, status, stderr, want)
		}
	}
}
