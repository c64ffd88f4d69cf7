//go:build fleet

package logins_test

import (
	"encoding/base64"
	"fmt"
	"regexp"
	"testing"

	"github.com/drover-lvs/drover/test/fleet/logins/company"
	"github.com/drover-lvs/drover/test/must"
)

const ticketRoute = "POST /console/login/kerberos"

// negotiate logs in with curl, and then asks with the session's cookie who that is. It returns all that curl prints.
func (s *site) negotiate(cache, host, body string) string {
	s.t.Helper()

	url := fmt.Sprintf("https://%s:%d", host, s.Port)
	common := []string{
		"-kv", "--no-progress-meter", "--noproxy", "*", "--connect-to", "::" + s.Address(), "-b", "/dev/null",
		"--interface", fmt.Sprint("127.0.1.", s.clients.Add(1)),
	}

	args := append([]string{"env", cache, "curl", "--negotiate", "-u", ":", "--json", body, url + "/console/login/kerberos"}, common...)
	return s.company.Run(s.t, "", append(append(args, "--next", url+"/v1/whoami"), common...)...)
}

func testTickets(t *testing.T, c *company.Company) {
	const host, keytab, ann = "lvs1.example.test", "lvs1.keytab", "# ldap:ann administer"
	c.AddKey(t, host, keytab)
	c.AddKey(t, "other.example.test", "")

	slapd := c.NewSlapd(t)
	s := newSite(t, c, []string{slapd.LDAPS}, "keytab "+c.File(keytab))
	cache := c.Kinit(t, "ann")
	first := s.negotiate(cache, host, "{}")
	has(t, first, ann)
	has(t, s.admin.call("GET /console/audit"), "logged in by Kerberos")

	refused := func(got, reason string) {
		t.Helper()
		has(t, got, "wrong_ticket")
		has(t, s.admin.call("GET /console/audit?refused=true&limit=1"), reason)
	}

	refused(s.negotiate(c.Kinit(t, "ann@"+company.Partner), host, "{}"), "ann@PARTNER.TEST: expected the realm")
	refused(s.negotiate(c.Kinit(t, "ann/admin"), host, "{}"), "without an instance")
	refused(s.negotiate(c.Kinit(t, "ANN"), host, "{}"), "exact name ANN")
	refused(s.negotiate(c.Kinit(t, "out"), host, "{}"), "in no group")
	refused(s.negotiate(cache, "other.example.test", "{}"), "no key for HTTP/other.example.test")
	has(t, s.negotiate(cache, "127.0.0.1", "{}"), "no_ticket")
	has(t, s.negotiate("KRB5CCNAME=FILE:"+c.File("none"), host, "{}"), "no_ticket")

	send := func(b *browser, token string) string {
		b.authorization = "Negotiate " + token
		return b.call(ticketRoute)
	}

	token := regexp.MustCompile(`(?i)> authorization: Negotiate (\S+)`).FindStringSubmatch(first)[1]
	refused(send(s.browser(), token), "replay")
	raw, err := base64.StdEncoding.DecodeString(token)
	must.NoError(t, err)
	raw[len(raw)-1]++
	refused(send(s.browser(), base64.StdEncoding.EncodeToString(raw)), "not valid")

	office := s.browser()
	refused(send(office, "TlRMTVNTUAABAAAAB4IIogAAAAAAAAAAAAAAAAAAAAAKAGFKAAAADw=="), "NTLM")

	for i := range 15 {
		send(office, token[:4*i])
	}

	has(t, send(office, token), "too_many_tries")
	office.logIn("200", "admin", localPassword)

	// After ktadd, both the old ticket and a new one work.
	c.AddKey(t, host, keytab)
	has(t, s.negotiate(c.Kinit(t, "ann"), host, "{}"), ann)
	has(t, s.negotiate(cache, host, "{}"), ann)

	codes := s.browser().logIn("200", "ann", password).enrol()
	has(t, s.negotiate(cache, host, "{}"), "code_needed", "log in first")
	has(t, s.negotiate(cache, host, `{"code":"`+codes[0]+`"}`), ann)

	slapd.Stop()
	has(t, s.negotiate(cache, host, "{}"), "directory_down")
}
