package console

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
)

func accountWith(role control.Role, salt string) account {
	return account{Role: role, Password: passwordHash{Salt: salt}}
}

// TestMergeGivesNoRoleBack: while the console did not share, the cluster has demoted bob.
func TestMergeGivesNoRoleBack(t *testing.T) {
	t.Parallel()

	const low, high = control.Reader, control.Administrator
	both := Token{Name: "both", Role: low, By: "bob"}
	next, list := merge(&sharedAccounts{
		Users:   map[string]account{"bob": accountWith(low, "1"), "kim": accountWith(high, "2"), "kim@lb2": accountWith(high, "3")},
		Tokens:  map[string]Token{"a": both},
		Factors: map[string]secondFactor{"x": {Key: "cluster"}}, director: "LB2",
	}, &accounts{
		Users:   map[string]account{"bob": accountWith(high, "1"), "kim": accountWith(low, "4"), "kim@lb22": accountWith(low, "5")},
		Tokens:  map[string]Token{"a": both, "b": {Name: "high", Role: high, By: "bob"}, "c": {Name: "low", Role: low, By: "kim"}},
		Factors: map[string]secondFactor{"x": {Key: "here"}, "y": {Key: "here"}},
	})

	equal(t, "list", []SharedAccount{
		{"user", "bob", low, "both", ""},
		{"user", "kim", high, "cluster", ""},
		{"user", "kim@lb2", high, "cluster", ""},
		{"user", "kim@lb22", low, "here", ""},
		{"user", "kim@lb23", low, "here", "kim"},
		{"token", "both", low, "both", ""},
		{"token", "low", low, "here", ""},
	}, list)

	equal(t, "tokens", map[string]Token{"a": both, "c": {Name: "low", Role: low, By: "kim@lb23"}}, next.Tokens)
	equal(t, "factors", map[string]secondFactor{"x": {Key: "cluster"}, "y": {Key: "here"}}, next.Factors)
}

func TestUsedCodesStayUsed(t *testing.T) {
	t.Parallel()

	two, one := []string{"a", "b"}, []string{"b"}
	theirs := secondFactor{"key", 5, two}
	for name, row := range map[string]struct {
		own, want secondFactor
		owed      bool
	}{
		"none used":            {theirs, theirs, false},
		"a code here":          {secondFactor{"key", 6, two}, secondFactor{"key", 6, two}, true},
		"a recovery code here": {secondFactor{"key", 5, one}, secondFactor{"key", 5, one}, true},
		"both elsewhere":       {secondFactor{"key", 4, []string{"a", "b", "c"}}, theirs, false},
		"codes of an old key":  {secondFactor{"old", 6, one}, theirs, false},
	} {
		a := accounts{Users: map[string]account{"x": {TOTP: row.own}}}
		owed := a.replaceBy(&sharedAccounts{Users: map[string]account{"x": {TOTP: theirs}}})
		equal(t, name+", local user", []any{row.want, row.owed}, []any{a.Users["x"].TOTP, owed})
		a = accounts{Factors: map[string]secondFactor{"x": row.own}}
		owed = a.replaceBy(&sharedAccounts{Factors: map[string]secondFactor{"x": theirs}})
		equal(t, name+", member", []any{row.want, row.owed}, []any{a.Factors["x"], owed})
	}
}

func TestSharingKeepsWhatLoginsHaveNoted(t *testing.T) {
	t.Parallel()

	early := Use{time.Unix(1, 0), "a"}
	late := Use{time.Unix(2, 0), "b"}
	changed := passwordHash{Salt: "new"}

	a := accounts{
		Users:  map[string]account{"here": {LastLogin: late, rescue: "x"}, "there": {LastLogin: early, rescue: "x"}},
		Tokens: map[string]Token{"here": {LastUsed: late}, "there": {LastUsed: early}},
	}

	a.replaceBy(&sharedAccounts{
		Users:  map[string]account{"here": {LastLogin: early}, "there": {LastLogin: late, Password: changed}},
		Tokens: map[string]Token{"here": {LastUsed: early}, "there": {LastUsed: late}},
	})

	equal(t, "users", map[string]account{"here": {LastLogin: late, rescue: "x"}, "there": {LastLogin: late, Password: changed}}, a.Users)
	equal(t, "tokens", map[string]Token{"here": {LastUsed: late}, "there": {LastUsed: late}}, a.Tokens)
}

func TestDescribeChanges(t *testing.T) {
	t.Parallel()

	on := secondFactor{Key: "key"}
	equal(t, "changes", []string{
		"added the user new with the role read",
		"changed the password of bob",
		"changed the user bob: role operate (was read)",
		"created the token new with the role read",
		"removed the user old",
		"revoked the token old",
		"turned two-factor login off for bob",
		"turned two-factor login off for uuid-2",
		"turned two-factor login on for ldap:ann",
	}, describeChanges(&sharedAccounts{
		Users:   map[string]account{"same": {}, "old": {}, "bob": {Role: control.Reader, TOTP: on}},
		Tokens:  map[string]Token{"same": {}, "a": {Name: "old"}},
		Factors: map[string]secondFactor{"same": on, "uuid-2": on},
	}, &accounts{
		Users:   map[string]account{"same": {}, "new": {Role: control.Reader}, "bob": accountWith(control.Operator, "1")},
		Tokens:  map[string]Token{"same": {}, "b": {Name: "new", Role: control.Reader}},
		Factors: map[string]secondFactor{"same": on, "uuid-1": on}, Members: map[string]member{"uuid-1": {Name: "ldap:ann"}},
	}))
}
