//go:build fleet

package logins_test

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/fleet/logins/company"
)

func testPasswords(t *testing.T, c *company.Company) {
	s := newSite(t, c, []string{c.Directory.StartTLS})
	for typed, who := range map[string]string{
		"ann": "ldap:ann administer", "ANN": "ldap:ann administer", " ann ": "ldap:ann administer", "ａｎｎ": "ldap:ann administer",
		"li": "ldap:li operate", "ldap:vic": "ldap:vic read",
	} {
		s.browser().logIn("200", typed, password).is(who)
	}
	for _, typed := range []string{"an*", "ann)(uid=*", "", "out", "twin", "gone"} {
		s.browser().logIn("wrong_login", typed, password).is("401")
	}
	s.browser().logIn("wrong_login", "ann", "").logIn("wrong_login", "ann", "a guess").is("401")

	has(t, s.admin.call("GET /console/audit"), `"user":"ldap:li"`, "logged in by LDAP")
	refused := s.admin.call("GET /console/audit?refused=true")
	has(t, refused, `"user":"ldap:out"`, "in no group", "several entries", "no such user")
	all := refused + s.Log()
	if strings.Contains(all, "an*") || strings.Contains(all, "a guess") || strings.Contains(all, "searcher's") {
		t.Errorf("what was typed, or a secret, is in: %s", all)
	}
	s.browser().logIn("200", "vic", password).want("403", "GET /console/directory")
}

// testLocalUsers: the directory has an admin too.
func testLocalUsers(t *testing.T, c *company.Company) {
	s := newSite(t, c, []string{c.Directory.LDAPS})
	s.browser().logIn("wrong_login", "admin", password).logIn("wrong_login", "Admin", password).logIn("wrong_login", "ldap:admin", localPassword)
	s.browser().logIn("200", "ａdmin", password).is("# ldap:admin administer")
	other := s.browser().logIn("200", "ldap:admin", password).is("# ldap:admin administer")
	other.want("the directory sets", "PUT /console/password", "password", password, "new", localPassword)
	other.want("one local administrator must stay", "DELETE /console/users?name=admin")
	other.want("one local administrator must stay", "PUT /console/users", "name", "admin", "role", "read")
	s.admin.want("the directory sets", "PUT /console/users", "name", "ldap:admin", "password", localPassword)
	s.admin.want("the directory sets", "PUT /console/users", "name", "ldap:admin", "role", "read")
	s.admin.want("bad_name", "POST /console/users", "name", "ldap:ann", "role", "read", "password", localPassword)

	token := other.program("ci", "read")
	s.Stop()
	s.Start(t)
	other.is("# ldap:admin administer")
	token.is("200")
	s.admin.is("# admin administer").want("200", "DELETE /console/users?name=ldap:admin")
	other.is("401")
	token.is("401")
}

func membership(change, cn string) string {
	return "dn: " + company.Group("admins") + "\nchangetype: modify\n" + change + ": member\nmember: " + company.DN(cn) + "\n"
}

func hire(cn, uid string) string { return company.Person(cn, uid) + "\n" + membership("add", cn) }

// testIdentity: the second factor follows a person through a rename, and the next owner of the name inherits nothing.
func testIdentity(t *testing.T, c *company.Company) {
	s := newSite(t, c, []string{c.Directory.LDAPS})
	c.Directory.Change(t, hire("kim1", "kim"))
	first := s.browser().logIn("200", "kim", password)
	codes := first.enrol()
	s.browser().logIn("code_needed", "ＫＩＭ", password)

	c.Directory.Change(t, "dn: "+company.DN("kim1")+"\nchangetype: modify\nreplace: uid\nuid: kim.lee\n\n"+hire("kim2", "kim"))
	second := s.browser().logIn("200", "kim", password)
	first.is("401")
	s.browser().logIn("code_needed", "kim.lee", password).
		want("200", "POST /console/login", "user", "kim.lee", "password", password, "code", codes[0]).is("ldap:kim.lee")
	s.browser().want("wrong_code", "POST /console/login", "user", "kim.lee", "password", password, "code", codes[0])
	second.is("ldap:kim ")

	s.admin.want("200", "PUT /console/users", "name", "ldap:kim.lee", "reset_totp", true)
	s.browser().logIn("200", "kim.lee", password)
}

// testLockout: 20 failures with several spellings use up one account's budget.
func testLockout(t *testing.T, c *company.Company) {
	s := newSite(t, c, []string{c.Directory.LDAPS})
	known := s.browser().logIn("200", "vic", password)

	for _, typed := range []string{"ｖic", "vｉc", "viｃ", "vic"} {
		for b, i := s.browser(), 0; i < 5; i++ {
			b.call("POST /console/login", "user", typed, "password", "a guess")
		}
	}

	// A slow machine regains tries meanwhile, but fewer than the 10 that an address has by itself.
	late := s.browser()
	got := ""
	for i := 0; i < 9 && !strings.Contains(got, "too_many_tries"); i++ {
		got = late.call("POST /console/login", "user", "ＶＩＣ", "password", "a guess")
	}

	has(t, got, "too_many_tries")
	known.logIn("200", "vic", password)
}

func testLeaving(t *testing.T, c *company.Company) {
	s := newSite(t, c, []string{c.Directory.LDAPS})
	c.Directory.Change(t, hire("lou", "lou")+"\n"+hire("max", "max")+"\n"+hire("vic2", "pat")+
		"\ndn: "+company.Group("viewers")+"\nchangetype: modify\nadd: memberUid\nmemberUid: pat\n")
	lou := s.browser().logIn("200", "lou", password)
	max := s.browser().logIn("200", "max", password)
	pat := s.browser().logIn("200", "pat", password)
	revoked := []*browser{lou.program("lou", "read"), max.program("max", "read"), pat.program("high", "operate")}
	low := pat.program("low", "read")

	c.Directory.Change(t, membership("delete", "lou")+"\n"+membership("delete", "vic2")+"\ndn: "+company.DN("max")+"\nchangetype: delete\n")
	lou.await("401", "GET /v1/whoami")
	max.await("401", "GET /v1/whoami")
	pat.await("ldap:pat read", "GET /v1/whoami")
	for _, what := range []string{
		"ended the access of ldap:lou: the user is in no group", "ended the access of ldap:max: the directory has no such user",
		"ldap:pat: role read (was administer)", "revoked the token lou of ldap:lou", "revoked the token high",
	} {
		s.admin.await(what, "GET /console/audit")
	}

	c.Directory.Change(t, membership("add", "lou"))
	s.browser().logIn("200", "lou", password)
	for _, b := range append(revoked, lou) {
		b.is("401")
	}
	low.is("200")
}

// testDefaultTimes waits for the default recheck of a minute.
func testDefaultTimes(t *testing.T, c *company.Company) {
	s := newSite(t, c, []string{c.Directory.LDAPS}, "recheck 1min")
	c.Directory.Change(t, hire("sam", "sam"))
	sam := s.browser().logIn("200", "sam", password)
	c.Directory.Change(t, membership("delete", "sam"))
	sam.await("401", "GET /v1/whoami")
}
