package console

import (
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

const annDN = "cn=uuid-1,ou=people"

// withDirectory connects the console to a directory in which ann is an administrator. more follows the ldap block.
func (s *site) withDirectory(more string) *directorytest.Server {
	server := directorytest.NewServer(s.t)
	server.SetMembers(directorytest.Admins, server.SetPerson(ann.ID, "ann"))
	must.NoError(s.t, os.WriteFile(s.options.Logins, []byte(server.Settings()+more), 0o600))
	must.NoError(s.t, s.directory.Reload())
	return server
}

func TestLoginByDirectory(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	server := s.withDirectory("")
	server.SetPerson("uuid-2", "out")
	server.SetMembers(directorytest.Viewers, server.SetPerson("uuid-3", "admin"))
	s.browser().logIn("wrong_login", "ann", password) // a local administrator comes first

	b := s.admin()
	b.logIn("ok", "admin", password).is("admin administer")
	b.logIn("ok", "ldap:admin", password).is("ldap:admin read")
	b.logIn("ok", " ANN ", password).is("ldap:ann administer")
	b.want("not_found", "POST /console/login/kerberos", TicketLogin{})
	s.browser().logIn("wrong_login", "Admin", password).logIn("wrong_login", "ann", "").
		logIn("wrong_login", "out", password).logIn("wrong_login", "typo", password).reads("unauthorized")

	equal(t, "refusals", []string{
		"(unknown) tried to log in: the user name or the password is wrong",
		"(unknown) tried to log in: the user name or the password is wrong",
		"ldap:ann tried to log in by LDAP: the user name or the password is wrong",
		"ldap:out tried to log in by LDAP: the user is in no group that has a role",
		"(unknown) tried to log in by LDAP: the directory has no such user",
	}, s.trail(&s.refused, "logIn"))

	b.want("conflict", "PUT /console/password", PasswordChange{password, "a new password"})
	b.want("conflict", "PUT /console/users", UserChange{Name: "ldap:admin", Role: control.Operator})
	b.want("conflict", "PUT /console/users", UserChange{Name: "ldap:admin", Password: password})
	b.want("conflict", "DELETE /console/users?name=admin", nil) // the last local administrator

	login := Use{s.now(), "127.0.1.2"}
	equal(t, "users", []User{
		{Name: "admin", Role: control.Administrator, LastLogin: login},
		{Name: "ldap:admin", Role: control.Reader, LastLogin: login},
		{Name: "ldap:ann", Role: control.Administrator, LastLogin: login},
	}, get[[]User](b, "GET /console/users", nil))
}

func TestLimitOfAMemberFollowsARename(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	server := s.withDirectory("")
	known := s.admin().logIn("ok", "ann", password)

	for _, guesser := range []*browser{s.browser(), s.browser()} {
		for range 10 {
			guesser.logIn("wrong_login", "ann", "guess")
		}
		guesser.logIn("too_many_tries", "ann", password).logIn("too_many_tries", "admin", password)
	}

	known.logIn("wrong_login", "ann", "typo").logIn("ok", "ann", password)
	server.SetPerson(ann.ID, "ann.lee")
	s.browser().logIn("wrong_login", "ann.lee", "guess").logIn("too_many_tries", "ann.lee", password)
}

func TestAFrozenDirectoryBlocksNoLocalLogin(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	server := s.withDirectory("")
	_ = s.admin()

	office := s.browser()
	var logins sync.WaitGroup
	defer logins.Wait()

	var waiting atomic.Int32
	thaw := make(chan uint16)
	defer close(thaw)

	server.Hook(annDN, func() uint16 {
		if waiting.Add(1) > laneShare {
			return 0
		}
		return <-thaw
	})

	for range laneShare {
		tab := *office
		logins.Go(func() {
			equal(t, "a login that has waited", "ok", tab.call("POST /console/login", Login{User: "ann", Password: password}))
		})
	}

	must.Eventually(t, "the logins wait", func() bool { return waiting.Load() == laneShare || t.Failed() })
	office.logIn("busy", "ann", password).logIn("ok", "admin", password)
}

func TestLeavingDuringALogin(t *testing.T) {
	t.Parallel()

	for name, enrolled := range map[string]bool{"with a second factor": true, "without": false} {
		t.Run(name, func(t *testing.T) {
			s := newStillSite(t)
			server := s.withDirectory("")

			b := s.admin().logIn("ok", "ann", password)
			if enrolled {
				b.enroll()
			}

			server.Hook(annDN, func() uint16 {
				server.SetMembers(directorytest.Admins)
				s.pass(time.Second)
				s.recheckMembers(t.Context())
				return 0
			})

			b.logIn("wrong_login", "ann", password).reads("unauthorized")
		})
	}
}

func TestLoginByTicket(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	kdc := directorytest.NewKDC(t, "HTTP/lvs1")
	server := s.withDirectory(kdc.Settings())
	b := s.browser()

	server.SetPerson("uuid-2", "out")
	const route = "POST /console/login/kerberos"
	try := func(want, user, code string) *browser {
		t.Helper()
		b.header.Set("Authorization", "Negotiate "+kdc.Token(directorytest.Ticket{User: user}))
		return b.want(want, route, TicketLogin{code})
	}

	try("not_found", "ann", "") // a local administrator comes first
	equal(t, "challenge", "Negotiate", s.admin().want("no_ticket", route, TicketLogin{}).last.Header.Get("WWW-Authenticate"))
	try("wrong_ticket", "out", "").reads("unauthorized")

	_, recovery := try("ok", "ann", "").enroll()
	try("code_needed", "ann", "")
	try("ok", "ann", recovery[0]).is("ldap:ann administer")
	server.Fail(directorytest.Searcher, ldap.LDAPResultUnavailable)
	try("directory_down", "ann", "")

	for range 9 {
		try("wrong_ticket", "ann/admin", "")
	}

	try("too_many_tries", "ann", "").logIn("ok", "admin", password)
}
