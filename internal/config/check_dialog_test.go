package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/must"
)

func TestDialogWarnings(t *testing.T) {
	t.Parallel()

	const fails = ": every server will fail"
	path := filepath.Join(t.TempDir(), "conf")
	for check, want := range map[string]string{
		"MYSQL_CHECK {": "",
		"MYSQL_CHECK {;login a;request x;receive 1": "",
		"MYSQL_CHECK {;role writer;tls":             "",
		"REDIS_CHECK {;database 2;receive [+]PONG":  "",
		`SIMPLE_CHECK {;request "a\r\n"`:            "",
		"MYSQL_CHECK {;request x;tls":               "without a login, it ignores request, tls",
		"MYSQL_CHECK {;role writer;request x":       "with a role, it ignores request",
		"REDIS_CHECK {;database shop":               "since Redis numbers its databases, it ignores database",
		"FTP_CHECK {;request index.html":            "in this protocol, it ignores request",
		"SIMPLE_CHECK {;login a":                    "in this protocol, it ignores login",
		"MYSQL_CHECK {;receive 1":                   "receive needs a login and a request" + fails,
		"PGSQL_CHECK {;receive 1":                   "receive needs a request" + fails,
		"LDAP_CHECK {;receive dc=example":           "receive: this protocol has no answer to match" + fails,
		`REDIS_CHECK {;request "PING\r\n"`:          `request: expected one command, without \r or \n` + fails,
		"REDIS_CHECK {;receive +PONG":               `receive "+PONG": expected a regular expression (missing argument to repetition operator)` + fails,
	} {
		text := "virtual_server 192.0.2.100 80 {;lb_algo rr;lb_kind DR;protocol TCP;real_server 192.0.2.11 80 {;" + check + ";};};};"
		must.NoError(t, os.WriteFile(path, []byte(strings.ReplaceAll(text, ";", "\n")), 0o600))
		c, findings, err := Load(path, Options{})
		must.NoError(t, err)

		var got []string
		for _, f := range findings {
			got = append(got, f.Reason)
			if !f.Advice {
				t.Errorf("%s: %q fails the file", check, f.Reason)
			}
		}

		kept := len(c.VirtualServers[0].RealServers[0].Checks)
		if strings.Join(got, "\n") != want || kept != 1 {
			t.Errorf("%s: got %q and %d checks, want %q and 1", check, got, kept, want)
		}
	}
}
