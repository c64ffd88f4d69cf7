package directory

import (
	"slices"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
)

func TestCheck(t *testing.T) {
	server := serverWithAnn(t)
	kdc := directorytest.NewKDC(t, "HTTP/lvs1", "host/lvs1")
	server.SetPerson("2", "out")

	d := open(t, server.Settings("server "+server.StartTLS)+kdc.Settings())
	first := []Step{
		{"settings", d.file, "", ""},
		{"server", server.LDAPS, "", ""},
		{"server", server.StartTLS, "", ""},
		{"groups", "all exist", "", ""},
		{"keytab", "HTTP/lvs1@EXAMPLE.TEST (version 1)", "", ""},
	}

	user := Step{"user", annDN, "", ""}
	role := Step{"role", "administer, from cn=admins", "", ""}
	for name, row := range map[string]struct {
		user, password string
		want           []Step
	}{
		"no name":        {},
		"no password":    {"ann", "", []Step{user, role}},
		"right password": {"ann", directorytest.Password, []Step{user, role, {"password", "the directory accepts it", "", ""}}},
		"wrong password": {"ann", "x", []Step{user, role, {"password", "", "the password is wrong, or the directory has locked the account", ""}}},
		"no role":        {"out", "x", []Step{{"user", "cn=2,ou=people", "", ""}, {"role", "", "the user is in no group that has a role", ""}}},
		"unknown":        {"a*", "x", []Step{{"user", "", `the directory has no such user: (&(uid=a\2a)) below ou=people`, ""}}},
	} {
		equal(t, name, slices.Concat(first, row.want), d.Check(t.Context(), row.user, row.password))
	}
}

func TestCheckNamesTheFault(t *testing.T) {
	server := serverWithAnn(t)
	kdc := directorytest.NewKDC(t, "HTTP/lvs1")
	stranger := directorytest.NewServer(t)
	for name, row := range map[string]struct{ old, new, want string }{
		"an unknown authority":    {server.LDAPS, stranger.LDAPS, "server: TLS: tls: failed to verify certificate"},
		"the same after StartTLS": {server.LDAPS, stranger.StartTLS, "server: StartTLS: TLS handshake failed"},
		"no authority":            {server.CAFile, write(t, "x"), "expected certificates in PEM"},
		"a wrong password":        {server.PasswordFile, write(t, "x"), "server: bind as cn=search: Invalid Credentials (49)"},
		"an empty password":       {server.PasswordFile, write(t, ""), "server: password_file: "},
		"a missing base":          {directorytest.People, "ou=staff", "server: user_base ou=staff does not exist"},
		"a missing group":         {directorytest.Viewers, "cn=typo", "groups: the search account finds no group cn=typo"},
		"a damaged keytab":        {kdc.Keytab, write(t, "x"), "is no keytab, or is damaged"},
		"the machine's keytab":    {kdc.Keytab, directorytest.NewKDC(t, "host/lvs1").Keytab, "has no key for HTTP/HOST"},
	} {
		var failed string
		for _, s := range open(t, strings.Replace(server.Settings()+kdc.Settings(), row.old, row.new, 1)).Check(t.Context(), "", "") {
			if s.Error != "" {
				failed += s.Name + ": " + s.Error
			}
		}

		contains(t, name, row.want, failed)
	}
}
