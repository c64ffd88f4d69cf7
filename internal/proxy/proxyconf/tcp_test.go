package proxyconf

import (
	"fmt"
	"strings"
	"testing"
)

func TestTCPAndUnixFindings(t *testing.T) {
	const tcp, https = "mode tcp;;listen 443", "listen 443;;certificate /c.pem"
	const next = ";;};;site b.example { pool web;;"
	for name, c := range map[string]struct{ lines, want string }{
		"unknown mode":        {"mode udp", `f:3: mode: "udp": expected one of http tcp`},
		"mode http":           {"mode http;;compress", ""},
		"no port":             {"mode tcp", "f:2: site: mode tcp has no default port: add listen"},
		"HTTP before mode":    {"compress;;" + tcp, "f:3: compress: mode tcp reads no HTTP: expected one of listen certificate pool"},
		"HTTP in a block":     {tcp + ";;source 192.0.2.1 {;;path /a { deny all };;}", "f:6: path: mode tcp reads no HTTP"},
		"exclusive guards":    {tcp + ";;source 192.0.2.1 {;;deny all;;exclusive;;}", ""},
		"a label as the name": {"};;site db { pool web;;" + tcp, "f:4: site: it gets only TLS clients that ask for db: add the name *"},
		"beside HTTPS":        {tcp + next + https, ""},
		"beside TCP with tls": {tcp + next + "mode tcp;;" + https, ""},
		"beside HTTP":         {tcp + next + "listen 443", "f:6: site: listen :443: the site at line 2 has it too, and mode tcp can't share"},
		"after HTTP":          {"listen 443" + next + tcp, "f:5: site: listen :443: the site at line 2 has it too"},
		"other senders":       {tcp + next + tcp + " accept_proxy all", "f:6: site: listen :443: tls and accept_proxy must be as in the site at line 2"},
		"no certificate":      {tcp + next + tcp + " tls", "listen :443 has tls, but none of its sites has a certificate"},
		"relative socket":     {"listen unix:a.sock", `f:3: listen: "unix:a.sock": expected unix: and a file name that begins with /`},
		"longest socket":      {"listen unix:/" + strings.Repeat("a", 106), ""},
		"too long a socket":   {"listen unix:/" + strings.Repeat("a", 107), "of at most 107 bytes"},
		"a socket twice":      {"listen unix:/a;;listen unix://a", "f:4: listen: the site already has this address"},
		"a host named unix":   {"listen unix:80", ""},
	} {
		t.Run(name, func(t *testing.T) {
			_, findings, _ := Parse("f", inSite(c.lines))
			if len(findings) != min(len(c.want), 1) || !strings.Contains(fmt.Sprint(findings), c.want) {
				t.Errorf("got %v, want %q", findings, c.want)
			}
		})
	}
}
