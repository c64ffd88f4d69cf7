package cli

import (
	"strings"
	"testing"
)

func TestDoctorRefusesWrongUsage(t *testing.T) {
	for line, want := range map[string]string{
		"--lang fr":           "expected en or zh",
		"--vip 192.0.2.300":   "expected VIP or VIP:PORT",
		"--vip 224.0.0.18":    "unicast",
		"--mode masq":         "expected dr, nat or tun",
		"--mode nat":          "expected --vip",
		"--gateway 192.0.2.1": "expected --mode nat",
		"--vip 192.0.2.1 --mode nat --gateway 2001:db8::1": "IP version",
		"--vip 192.0.2.1 --mode nat --gateway 0.0.0.0":     "unicast",
		"--yes":                 "expected --fix",
		"--fix --json":          "add --yes",
		"--vip 192.0.2.1:99999": "expected VIP or VIP:PORT",
	} {
		stdout, stderr, status := typed(t, strings.Fields("doctor "+line)...)
		if status != 2 || stdout != "" || !strings.Contains(stderr, want) {
			t.Errorf("%s: status %d, %q, %q; want 2 and %q", line, status, stdout, stderr, want)
		}
	}
}

func TestDoctorRefusesBadURL(t *testing.T) {
	for url, want := range map[string]string{"": "expected a URL", "http://a/100%": "write %25"} {
		code, _, stderr := runDrover("doctor", "--request", url)
		if code != 2 || !strings.Contains(stderr, want) {
			t.Errorf("%q: status %d and %q", url, code, stderr)
		}
	}
}
