package directory

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-ldap/ldap/v3"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestSharedNameGivesNoRole(t *testing.T) {
	const noGroup, staff = "the user is in no group that has a role", `user_filter "(!(left=*))"`
	server := directorytest.NewServer(t)
	server.Set(directorytest.Admins, directorytest.Entry{"memberUid": {"ann"}})
	server.Set(directorytest.Viewers, directorytest.Entry{"memberUid": {"vic"}})
	server.Set(annDN, directorytest.Entry{"entryUUID": {"1"}, "uid": {"ann"}, "left": {"yes"}})

	for name, row := range map[string]struct {
		line, uids string
		want       User
	}{
		"a second value":            {"", "bob ann", User{ID: "2", Name: "bob", Refusal: noGroup}},
		"the own role stays":        {"", "vic ANN", User{ID: "2", Name: "vic", Role: control.Reader}},
		"renamed during a session":  {"", "ann", User{Refusal: ambiguous}},
		"the other is filtered out": {staff, "bob ann", User{ID: "2", Name: "bob", Refusal: noGroup}},
		"a name that is used again": {staff, "ann", User{ID: "2", Name: "ann", Refusal: noGroup}},
	} {
		server.Set("cn=2,ou=people", directorytest.Entry{"entryUUID": {"2"}, "uid": strings.Fields(row.uids)})

		for limit := range int64(2) {
			server.SizeLimit.Store(limit)
			got, err := open(t, server.Settings(row.line)).FindIDs(t.Context(), "2")
			must.NoError(t, err)
			equal(t, fmt.Sprint(name, ", sizelimit ", limit), row.want, got["2"])
		}
	}
}

func TestEndedAccounts(t *testing.T) {
	server := serverWithAnn(t)
	d := open(t, server.Settings())
	now := time.Now().Unix()
	fileTime := func(unix int64) string { return fmt.Sprint(116444736000000000 + unix*1e7) }
	for _, row := range []struct{ attribute, ended, active string }{
		{"accountExpires", fileTime(now), "0 9223372036854775807 " + fileTime(now+3600)},
		{"shadowExpire", fmt.Sprint(1, now/86400), fmt.Sprint(-1, 0, now/86400+2)},
		{"pwdAccountLockedTime", "000001010000Z 00000101000000Z", "20200101000000Z"},
		{"pwdEndTime", "20200101000000Z 202001010000+0800", "29990101000000Z"},
		{"krbPrincipalExpiration", "20200101000000Z", "19700101000000Z"},
		{"nsAccountLock", "TRUE true", "FALSE"},
		{"ds-pwp-account-disabled", "true", "false"},
		{"ds-pwp-account-expiration-time", "20200101000000.5Z", "never"},
	} {
		for values, want := range map[string]User{
			row.ended:  {ID: "1", Name: "ann", Refusal: "the account has expired or is disabled: see its " + row.attribute},
			row.active: {ID: "1", Name: "ann", Role: control.Administrator},
		} {
			for value := range strings.FieldsSeq(values) {
				server.Set(annDN, directorytest.Entry{"entryUUID": {"1"}, "uid": {"ann"}, row.attribute: {value}})
				got, err := d.FindIDs(t.Context(), "1")
				must.NoError(t, err)
				equal(t, row.attribute+" "+value, want, got["1"])
			}
		}
	}
}

func TestOneGroupLocksOutNoOther(t *testing.T) {
	for _, code := range []uint16{ldap.LDAPResultReferral, ldap.LDAPResultInsufficientAccessRights} {
		server := serverWithAnn(t)
		server.SetMembers(directorytest.Operators, annDN)
		server.Fail(directorytest.Admins, code)

		d := open(t, server.Settings())
		u, err := d.Find(t.Context(), "ann")
		must.NoError(t, err)
		equal(t, "the role", control.Operator, u.Role)
		d.Probe(t.Context())
		equal(t, "the problems", []string{"the search account finds no group cn=admins"}, d.Status().Problems)
	}
}

func TestWarningsReachTheUser(t *testing.T) {
	for lines, used := range map[string]bool{
		"user_filter \"(a=b)\"\nuser_filter \"(c=d)\"": false,
		"\nuser_filter \"(!(type='former'))\"":         false,
		"\nuser_filter \"(!(type=$GONE))\"":            false,
		"\nuser_base dc=com":                           false,
		"\nuser_filter \"(!(type=“former”))\"":         false,
		"\nuser_filter \"(!(type=former\u200b))\"":     false,
		"\nuser_filter \"(team=l’équipe)\"":            true,
		"timeout 5\ntimeout 6":                         true,
	} {
		d := open(t, "ldap {\n"+least+lines+"\n}\n")
		equal(t, lines+": used", used, d.On())
		contains(t, lines, "logins.conf:6", strings.Join(d.Status().Problems, "\n"))
		checked := CheckFile(d.file)
		equal(t, lines+": the check passes", used, checked.Error == "")
		contains(t, lines, "logins.conf:6", checked.Error+checked.Warning)
	}
}
