package console

import (
	"sync"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestAccessFollowsTheGroups(t *testing.T) {
	t.Parallel()
	s := newStillSite(t)
	server := s.withDirectory("")
	local := s.admin().program(NewToken{"local", control.Administrator, nil, 1})
	b := s.browser().logIn("ok", "ann", password)
	high := b.program(NewToken{"high", control.Operator, nil, 1})
	low := b.program(NewToken{"low", control.Reader, nil, 1})
	s.recheckMembers(t.Context())
	high.reads("ok")

	server.SetMembers(directorytest.Admins)
	server.SetMembers(directorytest.Viewers, annDN)
	s.recheckMembers(t.Context())
	b.is("ldap:ann read")
	high.reads("unauthorized")
	low.reads("ok")

	server.Set(annDN, nil)
	s.recheckMembers(t.Context())
	b.reads("unauthorized")

	server.SetMembers(directorytest.Admins, server.SetPerson(ann.ID, "ann"))
	s.browser().logIn("ok", "ann", password)
	for _, ended := range []*browser{b, high, low} {
		ended.reads("unauthorized")
	}
	local.reads("ok")
	equal(t, "audit", []string{
		"(directory) changed the user ldap:ann: role read (was administer)",
		"(directory) revoked the token high of ldap:ann",
		"(directory) ended the access of ldap:ann: the directory has no such user",
		"(directory) revoked the token low of ldap:ann",
	}, s.trail(&s.done, "recheckUsers"))
}

func TestTheConsoleRechecksByItself(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	server := s.withDirectory("")
	b := s.admin().logIn("ok", "ann", password)

	s.stop()
	server.SetMembers(directorytest.Admins)
	s.serve = (*Console).Serve
	s.start()

	// Don't poll with requests: the console cuts off one that is under way when its session ends.
	must.Eventually(t, "the access ends", func() bool { return len(s.store.read().Members) == 0 })
	b.reads("unauthorized")
}

func TestAccessEndsWithTheGraceTime(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	server := s.withDirectory("")
	b := s.admin().logIn("ok", "ann", password)
	program := b.program(NewToken{"ci", control.Reader, nil, 1})

	for _, dn := range []string{annDN, directorytest.Searcher} {
		server.Fail(dn, ldap.LDAPResultUnavailable)
		s.browser().logIn("directory_down", "ann", password).logIn("ok", "admin", password)
	}

	for _, want := range []string{"ok", "ok", "unauthorized"} {
		s.pass(5 * time.Minute)
		s.recheckMembers(t.Context())
		b.reads(want)
		program.reads(want)
	}

	server.Fail(directorytest.Searcher, 0)
	s.recheckMembers(t.Context())
	program.reads("ok")
}

func TestARecheckBringsNoRemovedMemberBack(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	server := s.withDirectory("")
	admin := s.admin()

	s.browser().logIn("ok", "ann", password)
	server.Hook(directorytest.People, sync.OnceValue(func() uint16 {
		equal(t, "removal", "ok", admin.call("DELETE /console/users?name=ldap:ann", nil))
		return 0
	}))

	s.recheckMembers(t.Context())
	equal(t, "members", map[string]member{}, s.store.read().Members)
}

func TestAMembersTokenFromAnotherConsole(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	s.withDirectory("")
	program := s.admin().logIn("ok", "ann", password).program(NewToken{"ci", control.Reader, nil, 1})
	s.edit(func(a *accounts) { clear(a.Members) })
	program.reads("unauthorized")
	s.recheckMembers(t.Context())
	program.reads("ok")
	equal(t, "audit", nil, s.trail(&s.done, "recheckUsers"))
}
