package examine

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/test/must"
)

// TestSuggestChecks also adds each suggestion to its file, which must then have the check.
func TestSuggestChecks(t *testing.T) {
	const page = "HTTP_GET {\nurl {\n"
	for name, row := range map[string]struct{ service, check, want string }{
		"by its port":           {"192.0.2.1 80 TCP", "", "client_check http://192.0.2.1/ {\n    status_code 200-499\n}"},
		"TLS":                   {"2001:db8::1 993 TCP", "", "client_check tls://[2001:db8::1]:993"},
		"a name server":         {"192.0.2.1 53 UDP", "", "client_check dns://."},
		"QUIC":                  {"192.0.2.1 443 UDP", "", ""},
		"an unknown port":       {"192.0.2.1 22 TCP", "TCP_CHECK {\n}", ""},
		"a checked page":        {"192.0.2.1 81 TCP", page + "path /up\nvirtualhost shop\nstatus_code 200\n}\n}", "client_check http://shop:81/up"},
		"a page that redirects": {"192.0.2.1 80 TCP", page + "path /\nstatus_code 200 301-302\n}\n}", "client_check http://192.0.2.1/ {\n    status_code 200 301-302\n}"},
		"a secret in the query": {"192.0.2.1 80 TCP", page + "path /up?key=1\n}\n}", "client_check http://192.0.2.1/ {\n    status_code 200-499\n}"},
		"HTTPS":                 {"192.0.2.1 443 TCP", "SSL_GET {\nurl {\npath /up\n}\n}", "client_check https://192.0.2.1/up"},
		"Galera's status page":  {"192.0.2.1 3306 TCP", page + "path /\n}\nconnect_port 9200\n}", "client_check mysql://192.0.2.1"},
		"MySQL":                 {"192.0.2.1 3307 TCP", "MYSQL_CHECK {\n}", "client_check mysql://192.0.2.1:3307"},
		"SMTP":                  {"192.0.2.1 26 TCP", "SMTP_CHECK {\n}", "client_check smtp://192.0.2.1:26"},
		"a name for HELO":       {"192.0.2.1 25 TCP", "SMTP_CHECK {\nhelo_name a.example\n}", "client_check smtp://192.0.2.1 {\n    helo_name a.example\n}"},
		"a slow greeting":       {"192.0.2.1 25 TCP", "SMTP_CHECK {\nconnect_timeout 10\n}", "client_check smtp://192.0.2.1 {\n    connect_timeout 10\n}"},
		"a host with a port":    {"192.0.2.1 81 TCP", page + "path /up\nvirtualhost shop:80\n}\n}", "client_check http://shop:81/up"},
		"a zone":                {"192.0.2.1 53 TCP", "DNS_CHECK {\nname example.com\n}", "client_check dns://example.com"},
		"a record":              {"192.0.2.1 53 UDP", "DNS_CHECK {\nname a.example\ntype a\n}", "client_check dns://a.example {\n    type A\n}"},
		"a datagram":            {"192.0.2.1 123 UDP", "UDP_CHECK {\npayload 1b 00\nrequire_reply\n}", "client_check udp://192.0.2.1:123 {\n    payload 1b00\n}"},
		"an echo":               {"192.0.2.1 7 UDP", "UDP_CHECK {\nrequire_reply\n}", "client_check udp://192.0.2.1:7"},
		"one-way UDP":           {"192.0.2.1 514 UDP", "UDP_CHECK {\n}", ""},
	} {
		t.Run(name, func(t *testing.T) {
			words := strings.Fields(row.service)
			suggest := func(more string) string {
				server := "real_server " + words[0] + "1 " + words[1] + " {\n" + row.check + "\n}\n"
				text := "virtual_server " + words[0] + " " + words[1] + " {\nlb_algo rr\nlb_kind DR\nprotocol " + words[2] + "\n" + more + "\n" + server + "}\n"
				file := filepath.Join(t.TempDir(), "keepalived.conf")
				must.NoError(t, os.WriteFile(file, []byte(text), 0o600))

				c, _, err := config.Load(file, config.Options{})
				must.NoError(t, err)
				if len(c.LeftOut) > 0 {
					t.Errorf("left out: %v", c.LeftOut)
				}

				r := NewReport()
				suggestChecks(r, c)
				if len(r.Suggestions) == 0 {
					return ""
				}

				return strings.Join(r.Suggestions[0].Lines, "\n")
			}

			got := suggest("")
			if got != row.want {
				t.Errorf("got %q, want %q", got, row.want)
			}
			if again := suggest(got); again != "" {
				t.Errorf("with that check, the doctor still suggests %q", again)
			}
		})
	}
}
