package console

import (
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/console/directory"
	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

var ann = directory.User{ID: "uuid-1", Name: "ann", Role: control.Administrator}

func TestALateLookupBringsNoRoleBack(t *testing.T) {
	t.Parallel()

	a := new(accounts).clone()
	now := time.Now()
	demoted := ann
	demoted.Role = control.Reader
	a.applyLookup(ann.ID, demoted, now, now)
	a.applyLookup(ann.ID, ann, now.Add(-time.Second), now)
	equal(t, "role", control.Reader, a.user("ldap:ann").Role)
	a.applyLookup(ann.ID, ann, now.Add(-time.Hour), now.Add(-time.Hour))
	equal(t, "role after the clock was set back", control.Administrator, a.user("ldap:ann").Role)
}

// TestConsolesShareAMembersFactorAndTokens: else a stolen password would do on the other console.
func TestConsolesShareAMembersFactorAndTokens(t *testing.T) {
	t.Parallel()

	c := clustertest.New(t)
	a, _ := siteIn(t, c, "lb1")
	b, _ := siteIn(t, c, "lb2")
	admin := a.admin()

	lookUp := func(s *site) {
		must.NoError(t, s.store.update(func(all *accounts) error {
			all.applyLookup(ann.ID, ann, s.now(), s.now())
			return nil
		}))
	}

	lookUp(a)
	must.NoError(t, a.store.update(func(all *accounts) error {
		all.Factors[ann.ID] = secondFactor{Key: "AAAAAAAA", Recovery: []string{"x", "y"}}
		all.Tokens["k"] = Token{Name: "ci", Role: control.Reader, By: "ldap:ann", ByID: ann.ID}
		return nil
	}))

	_, err := NewShell(a.folder).Share(t.Context(), ShareRequest{})
	must.NoError(t, err)
	b.learns("the token", func(all *accounts) bool { return all.Tokens["k"].ByID == ann.ID })
	equal(t, "members before a lookup", 0, len(b.store.read().Members))
	lookUp(b)
	admin.want("ok", "POST /console/users", NewUser{"bob", control.Reader, password})
	b.learns("bob", func(all *accounts) bool { return len(all.Users) == 2 })
	equal(t, "ann", User{Name: "ldap:ann", Role: control.Administrator, TOTP: true, RecoveryCodes: 2}, b.store.user("ldap:ann").public("ldap:ann"))
	equal(t, "tokens", 1, len(b.store.read().Tokens))

	admin.want("ok", "DELETE /console/users?name=ldap:ann", nil)
	equal(t, "members after the removal", 0, len(a.store.read().Members))
	b.learns("the removal", func(all *accounts) bool { return len(all.Factors)+len(all.Tokens) == 0 })
}

func TestTheNextOwnerOfANameInheritsNothing(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	server := s.withDirectory("")
	first := s.admin().logIn("ok", "ann", password)
	_, recovery := first.enroll()

	server.SetMembers(directorytest.Admins, server.SetPerson(ann.ID, "ann.lee"), server.SetPerson("uuid-2", "ann"))
	second := s.browser().logIn("ok", "ann", password)
	equal(t, "members", []string{"uuid-2"}, slices.Collect(maps.Keys(s.store.read().Members)))
	first.reads("unauthorized")

	login := Login{"ann.lee", password, recovery[0]}
	first.logIn("code_needed", "ann.lee", password).want("ok", "POST /console/login", login).want("wrong_code", "POST /console/login", login)
	second.want("ok", "PUT /console/users", UserChange{Name: "ldap:ann.lee", ResetTOTP: true})
	first.logIn("ok", "ann.lee", password)
}

func TestRoomForMembers(t *testing.T) {
	t.Parallel()

	s := newStillSite(t)
	server := s.withDirectory("")
	b := s.admin().logIn("ok", "ann", password)

	server.SetMembers(directorytest.Viewers, server.SetPerson("uuid-2", "vic"))
	s.edit(func(a *accounts) {
		for i := range 499 {
			a.Members[fmt.Sprint(i)] = member{}
		}
	})

	b.logIn("conflict", "vic", password).logIn("ok", "ann", password)
}
