package cli

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

const explainedSites = `drover {
    pool php { real_server 198.51.100.21 80 }
    pool next { real_server app.internal 8080 }
    site *.example.com {
        listen 8080
        pool php
        cookie beta=1 {
            pool next
            replace_prefix / /v2/
        }
        path /wp-admin/* /wp-login.php { allow 203.0.113.0/24 }
    }
}
`

func TestProxyExplainAndCheck(t *testing.T) {
	t.Parallel()

	folder := t.TempDir()
	for name, text := range map[string]string{
		"good": explainedSites, "bad": strings.Replace(explainedSites, "allow", "alow", 1),
		"entry": "drover { site * { pool web }\npool web { discover {\nnetwork 192.0.2.0/24 x\nfile /web.json\nreal_server { TCP_CHECK { } }\n} } }",
		"page":  strings.Replace(explainedSites, "pool php\n", "status 503 /nowhere/soon.html\n", 1),
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	for _, row := range []struct {
		command string
		status  int
		want    string // all of the output if it ends a line, and else a part
	}{
		{"proxy explain -f ./good -H Cookie:beta=1 www.example.com/x/../wp-login.php/y", 0, `Result   pool next gets /v2/wp-login.php/y
         servers: app.internal:8080
         That depends on the client's address: add --client.
Site     *.example.com on :8080 (./good:4)
Path     /wp-login.php/y
Rules    line 7: cookie beta 1: matches
Guards   line 11: path /wp-admin/* /wp-login.php (covers /wp-login.php/y): allow
           203.0.113.0/24
Actions  pool next
         replace_prefix / /v2/
`},
		{"proxy explain -f ./good --client 192.0.2.1 www.example.com/wp-admin/ --json", 0, `"status": 403`},
		{"proxy explain -f ./good --client 203.0.113.1 www.example.com/wp-admin/ --json", 0, `"pool": "php"`},
		{"proxy explain -f ./good example.net", 0, "Result   404 Not Found: no site on this address has the host example.net\n"},
		{"proxy explain -f ./good www.example.com/%zz", 0, "400 Bad Request"},
		{"proxy explain -f ./good https://www.example.com", 2, "no site listens for https://www.example.com: choose with --listen from :8080"},
		{"proxy explain -f ./good /x", 2, "expected a URL"},
		{"proxy explain -f ./bad www.example.com", 5, "./bad:11: alow: unknown keyword"},
		{"proxy check ./good", 0, "./good: 1 site, 2 pools; 0 errors, 0 warnings\n"},
		{"proxy check ./bad", 5, "error: ./bad:11: alow: unknown keyword (did you mean allow?)\n./bad: 1 error, 0 warnings\n"},
		{"proxy check ./page", 5, "/nowhere/soon.html"},
		{"proxy check ./entry", 5, "a start leaves it out"},
		{"config check ./entry", 5, "a start leaves it out"},
		{"proxy check ./none", 4, "no such file"},
		{"config check ./good", 0, "0 errors"},
		{"config check ./bad", 5, "./bad:11: alow: unknown keyword"},
		{"proxy purge", 2, "expected one of a URL, a prefix, a site and all"},
	} {
		out, complaint, status := typed(t, strings.Fields(strings.ReplaceAll(row.command, " ./", " "+folder+"/"))...)
		got := strings.ReplaceAll(out+complaint, folder, ".")
		got = strings.Replace(got, ":8080\n           (", ":8080 (", 1) // the folder's name may be long
		if !strings.HasSuffix(row.want, "\n") && strings.Contains(got, row.want) {
			got = row.want
		}
		if diff := cmp.Diff(row.want, got); diff != "" || status != row.status {
			t.Errorf("%s: exit status %d, want %d (-want +got):\n%s", row.command, status, row.status, diff)
		}
	}
}
