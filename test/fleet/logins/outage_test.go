//go:build fleet

package logins_test

import (
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/fleet/logins/company"
	"github.com/drover-lvs/drover/test/must"
)

// testFrozen: a local login ends while the directory's logins from the same address still wait.
func testFrozen(t *testing.T, c *company.Company) {
	slapd := c.NewSlapd(t)
	s := newSite(t, c, []string{slapd.LDAPS})
	slapd.Freeze(t, true)

	const tries, waiting = 12, 4
	office := s.browser()
	answers := make(chan string, tries)
	for range tries {
		go func() { answers <- office.call("POST /console/login", "user", "ann", "password", password) }()
	}

	for range tries - waiting {
		has(t, <-answers, "busy")
	}

	office.logIn("200", "admin", localPassword).is("# admin").want("200", "GET /console/directory")
	if len(answers) > 0 {
		t.Fatalf("a login did not wait: %s", <-answers)
	}

	slapd.Freeze(t, false)
	for range waiting {
		has(t, <-answers, "200")
	}
}

func testOutage(t *testing.T, c *company.Company) {
	first, second := c.NewSlapd(t), c.NewSlapd(t)
	servers := []string{first.StartTLS, second.LDAPS}
	s := newSite(t, c, servers)
	up := func(server, value string) {
		t.Helper()
		s.admin.await(`drover_console_directory_up{server="`+server+`"} `+value, "GET /metrics")
	}

	ann := s.browser().logIn("200", "ann", password)
	token := ann.program("ci", "read")

	first.Stop()
	s.browser().logIn("200", "vic", password)
	up(first.StartTLS, "0")
	up(second.LDAPS, "1")

	first.Start(t)
	first.Freeze(t, true)
	second.Freeze(t, true)
	s.Stop()
	s.Configure(t, c.Settings(servers, "timeout 1"))
	s.Start(t)
	s.browser().logIn("directory_down", "vic", password).logIn("200", "admin", localPassword)
	ann.is("ldap:ann") // within the grace time
	token.is("200")
	has(t, s.admin.call("GET /console/directory"), `"up":false`)
	s.admin.await("StartTLS: no answer within 1s", "GET /console/directory")
	has(t, s.Log(), "A directory server is down")

	out, ok := s.Shell("check-login", "ann")
	has(t, oneLine(out), "TLS: no answer within 1s", "FAILED user")
	if ok {
		t.Error("check-login succeeds")
	}

	s.Configure(t, c.Settings(servers, "timeout 1", "grace 2"))
	ann.await("401", "GET /v1/whoami")
	token.is("has not confirmed")
	s.admin.is("# admin")

	first.Stop()
	second.Freeze(t, false)
	s.Configure(t, c.Settings(servers))
	token.await("200", "GET /v1/whoami")

	must.NoError(t, os.Remove(s.Configure(t, "")))
	token.await("401", "GET /v1/whoami")
	s.browser().logIn("wrong_login", "ann", password)
}

func oneLine(text string) string { return strings.Join(strings.Fields(text), " ") }

func testCheckLogin(t *testing.T, c *company.Company) {
	servers := []string{c.Directory.LDAPS}
	s := newSite(t, c, servers)
	right := c.Write(t, "right", password+"\n")
	wrong := c.Write(t, "wrong", "a guess")
	out, ok := s.Shell("check-login", "ann", "--password-file", right)
	t.Log("\n" + out)
	has(t, oneLine(out), "ok role administer, from cn=admins", "HTTP/"+company.Host, "ok password")
	if !ok {
		t.Errorf("it fails: %s", out)
	}

	closed := c.Write(t, "closed", "x")
	must.NoError(t, os.Chmod(closed, 0o600))
	keys, err := os.ReadFile(c.File("console.keytab"))
	must.NoError(t, err)

	with := func(line string) string { return c.Settings(servers, line) }
	for _, row := range []struct{ settings, args, want string }{
		{with(""), "out", "FAILED role the user is in no group"},
		{with(""), "nobody", "no such user: (&(uid=nobody)"},
		{with(""), "ann --password-file " + wrong, "FAILED password"},
		{with("ca_file " + c.File("stranger.pem")), "", "unknown authority"},
		{c.Settings([]string{c.Directory.StartTLS}, "ca_file "+c.File("stranger.pem")), "", "StartTLS: TLS handshake failed"},
		{c.Settings([]string{strings.Replace(c.Directory.LDAPS, "127.0.0.1", "localhost", 1)}), "", "localhost"},
		{with("password_file " + wrong), "", "bind as cn=search," + company.Suffix + ": Invalid Credentials (49)"},
		{with("password_file " + closed), "", "permission denied"},
		{with("user_base ou=staff," + company.Suffix), "", "user_base ou=staff"},
		{with("group read " + company.Group("typo")), "", "finds no group cn=typo"},
		{with("keytab " + closed), "", "permission denied"},
		{with("keytab " + c.Write(t, "cut", string(keys[:len(keys)-9]))), "", "is no keytab, or is damaged"},
		{with("keytab " + c.File("console.keytab")), "ann*", "uid=ann\\2a"},
		{with("sever x"), "", "sever"},
	} {
		s.Configure(t, row.settings)
		out, ok := s.Shell(append([]string{"check-login"}, strings.Fields(row.args)...)...)
		if complaint := lacks(oneLine(out), row.want); ok || complaint != "" {
			t.Errorf("succeeds: %v; %s", ok, complaint)
		}
	}

	// The faulty file leaves the previous settings in force. At a start there are none.
	s.browser().logIn("200", "ann", password)
	s.admin.want("drover_console_directory_problems 1", "GET /metrics")
	s.Stop()
	s.Start(t)
	s.admin.want("sever", "GET /console/directory")
}
