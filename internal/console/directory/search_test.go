package directory

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/go-ldap/ldap/v3"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/console/directory/directorytest"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

func TestFind(t *testing.T) {
	server := directorytest.NewServer(t)
	server.SetMembers(directorytest.Admins, server.SetPerson("1", "Ann"))
	server.Set(directorytest.Operators, directorytest.Entry{"uniqueMember": {server.SetPerson("2 (ops)", "li")}})
	server.Set(directorytest.Viewers, directorytest.Entry{"memberUid": {"Ann", "vic", "twin", "triplet", "locked", "hidden"}})

	for i, uid := range strings.Fields("vic out twin twin triplet triplet triplet") {
		server.SetPerson(fmt.Sprint(3+i), uid)
	}

	server.Set("cn=locked,ou=people", directorytest.Entry{"entryUUID": {"10"}, "uid": {"locked"}, "pwdAccountLockedTime": {"0"}})
	server.Set("cn=hidden,ou=people", directorytest.Entry{"uid": {"hidden"}})
	server.Set("cn=eve,ou=people", directorytest.Entry{"entryUUID": {"11"}, "uid": {"eve"}, "mail": {"vic"}})

	const noGroup = "the user is in no group that has a role"
	ann := User{ID: "1", Name: "ann", Role: control.Administrator}
	unknown := User{Refusal: "the directory has no such user"}
	several := User{Refusal: "several entries of the directory have this name"}
	for name, row := range map[string]struct {
		line, typed string
		want        User
	}{
		"the highest role wins": {"", "ANN", ann},
		"a mistyped group":      {"group administer cn=typo", "li", User{ID: "2 (ops)", Name: "li", Role: control.Operator}},
		"memberUid":             {"", "vic", User{ID: "3", Name: "vic", Role: control.Reader}},
		"memberUid needs uid":   {"user_attribute mail", "vic", User{ID: "11", Name: "vic", Refusal: noGroup}},
		"no group":              {"", "out", User{ID: "4", Name: "out", Refusal: noGroup}},
		"two entries":           {"", "twin", several},
		"over the size limit":   {"", "triplet", several},
		"a filter as a name":    {"", "ann)(uid=*", unknown},
		"user_filter admits":    {`user_filter "(!(pwdAccountLockedTime=*))"`, "ann", ann},
		"user_filter excludes":  {`user_filter "(!(pwdAccountLockedTime=*))"`, "locked", unknown},
		"no entryUUID":          {"", "hidden", User{Refusal: "the search account can't read the user's entryUUID or uid"}},
	} {
		got, err := open(t, server.Settings(row.line)).Find(t.Context(), row.typed)
		must.NoError(t, err)
		equal(t, name, row.want, got)
	}

	got, err := open(t, server.Settings()).FindIDs(t.Context(), "1", "99")
	must.NoError(t, err)
	equal(t, "by ID", map[string]User{"1": ann, "99": unknown}, got)
}

// TestAFaultRemovesNoUser: the console would end the sessions and revoke the tokens of a user who seems to have left.
func TestAFaultRemovesNoUser(t *testing.T) {
	for name, row := range map[string]struct {
		dn   string
		code uint16
	}{
		"an empty replica":       {directorytest.People, ldap.LDAPResultNoSuchObject},
		"a limit of no entries":  {directorytest.People, ldap.LDAPResultSizeLimitExceeded},
		"a group can't be asked": {directorytest.Admins, ldap.LDAPResultBusy},
	} {
		server := serverWithAnn(t)
		server.Fail(row.dn, row.code)
		found, err := open(t, server.Settings()).FindIDs(t.Context(), "1")
		if found != nil || !errors.Is(err, ErrDown) {
			t.Errorf("%s: got %v, %v", name, found, err)
		}
	}
}

func TestVerify(t *testing.T) {
	server := serverWithAnn(t)
	server.Hook(server.SetPerson("2", "out"), func() uint16 {
		t.Error("the password of a user without a role was tried")
		return 0
	})

	d := open(t, server.Settings())
	for name, row := range map[string]struct {
		user, password string
		code           uint16
		right          bool
		err            error
	}{
		"right":         {"ann", directorytest.Password, 0, true, nil},
		"wrong":         {"ann", "guess", 0, false, nil},
		"empty":         {"ann", "", 0, false, nil},
		"locked":        {"ann", directorytest.Password, ldap.LDAPResultConstraintViolation, false, nil},
		"a busy server": {"ann", directorytest.Password, ldap.LDAPResultBusy, false, ErrDown},
		"no role":       {"out", directorytest.Password, 0, false, nil},
	} {
		server.Fail(annDN, row.code)
		u, err := d.Find(t.Context(), row.user)
		must.NoError(t, err)
		if right, err := d.Verify(t.Context(), u, row.password); right != row.right || !errors.Is(err, row.err) {
			t.Errorf("%s: got %v, %v", name, right, err)
		}
	}
}

func TestActiveDirectorysFilters(t *testing.T) {
	s := &settings{activeDirectory: true}
	u := s.userOf(ldap.NewEntry(`CN=Li\, Wei (ops),DC=example`, map[string][]string{"objectGUID": {"\x00*\xff("}, "sAMAccountName": {"Li"}}))
	got := []string{s.byName("li"), s.byID(u.ID), s.memberFilter(u)}
	if diff := cmp.Diff([]string{
		"(&(sAMAccountName=li)" + enabledPerson + ")",
		`(&(objectGUID=\00\2a\ff\28)` + enabledPerson + ")",
		`(member:1.2.840.113556.1.4.1941:=CN=Li\5c, Wei \28ops\29,DC=example)`,
	}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}

	for _, filter := range got {
		if _, err := ldap.CompileFilter(filter); err != nil {
			t.Errorf("%s: %v", filter, err)
		}
	}
}
