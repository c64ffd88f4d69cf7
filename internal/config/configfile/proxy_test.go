package configfile

import (
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/proxyconf"
	"github.com/drover-lvs/drover/test/must"
)

const withSites = `drover {
 proxy { cache_size 1M }
 pool web {
  real_server 198.51.100.21 80
 }
 site a.example {
  certificate /etc/drover/a.pem
  pool web
  path /soon { status 503 /etc/drover/soon.html }
  path /docs/* { files /srv/docs }
 }
}
`

func TestGuardOfSites(t *testing.T) {
	e := newEditor(t, withSites)
	e.Loader.CheckProxy = proxyconf.Check

	const server, rule, forRoot = "real_server 198.51.100.21 80", "path /soon", "only root"
	for _, row := range []struct{ name, from, to, want string }{
		{"a server with a check", server, server + "\nreal_server app 80 { HTTP_GET { url { path /x } } }", ""},
		{"rules with paths", rule, "path /a/* {\nreplace_prefix /a/ /\nallow 192.0.2.1\nredirect /b\n}\n" + rule, ""},
		{"a new site", " site a", "site b {\nlisten 81\ncertificate auto\nstatus 200 text /ok\n}\nsite a", ""},
		{"a rule goes, with its file", "path /docs/* { files /srv/docs }", "", ""},
		{"a mistake", rule, "alow 192.0.2.1\n" + rule, "alow: unknown keyword"},

		{"a page", "soon.html", "other", forRoot},
		{"a page by an escape", "/etc/drover/soon.html", `"\x2fetc/other"`, forRoot},
		{"a page at another path", rule, "path /other", forRoot},
		{"a folder", "/srv/docs", "/srv", forRoot},
		{"a file in the folder", "/srv/docs", "/srv/docs { fallback x }", forRoot},
		{"a folder to try", rule, "try_files /a in /etc\n" + rule, forRoot},
		{"a password file", rule, "basic_auth staff /etc/other\n" + rule, forRoot},
		{"a parameter for PHP", rule, "fastcgi /srv\n" + rule, forRoot},
		{"a socket to listen on", rule, "listen unix:/run/other\n" + rule, forRoot},
		{"a server on a socket", server, server + "\nreal_server unix:/run/other", forRoot},
		{"a pool for scripts", server, server + "\nprotocol fastcgi", forRoot},
		{"an error page", rule, "error_page 404 /etc/other\n" + rule, forRoot},
		{"a certificate", "a.pem", "b.pem", forRoot},
		{"a peer to trust", rule, "listen 80 accept_proxy all\n" + rule, forRoot},
		{"a peer by an escape", rule, `listen 80 "\x61ccept_proxy" all` + "\n" + rule, forRoot},
		{"a sorry page", server, server + "\n" + `sorry_page "\x2fetc/other"`, forRoot},
		{"a CA", server, server + "\ntls { ca_file /etc/other }", forRoot},
		{"a program", server, server + " { MISC_CHECK { misc_path true } }", forRoot},
		{"a registry", server, "discover {\nnetwork 198.51.100.0/24\nurl http://192.0.2.9\nreal_server { TCP_CHECK { } }\n}", forRoot},
		{"a log", "cache_size 1M", "access_log /etc/other", forRoot},
	} {
		t.Run(row.name, func(t *testing.T) {
			c, err := e.Check(strings.Replace(withSites, row.from, row.to, 1), control.Administrator)
			must.NoError(t, err)
			said := fmt.Sprint(c.Refusal)
			if (c.Refusal == nil) != (row.want == "") || !strings.Contains(said, row.want) {
				t.Errorf("got %s, want %q", said, row.want)
			}
		})
	}
}
