package api_test

import (
	"errors"
	"io/fs"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/audit"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// forOperators are the changes that need less than an administrator. The list is here so that
// nobody extends it by mistake.
var forOperators = []string{
	"setOverride", "failover", "drainDirector", "resumeDirector", "drainServer", "undrainServer", "resetConnections", "setWeight", "startSwitchover", "startFailover",
	"pauseCluster", "resumeCluster",
}

func TestRoles(t *testing.T) {
	t.Parallel()
	s := newSite(t)
	s.delegates()
	s.everyRouteWithEveryRole()

	if _, err := s.dial(stranger); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("a user without a role connects: %v", err)
	}
	must.NoError(t, os.WriteFile(s.file, []byte(strings.Replace(siteConfig, "api_user 64003 administer", "", 1)), 0o600))
	s.Run("director", "drover reload")
	if _, err := s.dial(accounts["administer"]); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("a user who has lost the role connects: %v", err)
	}
}

// everyRouteWithEveryRole calls as local users, and as a delegate's users. Each attempt at a change
// must be in the audit.
func (s *site) everyRouteWithEveryRole() {
	m := maker{s.description, rand.New(rand.NewPCG(1, 1)), 0}
	attempts := map[string]int{}
	for _, o := range s.all() {
		if o.Audited && (o.Role == "read" || o.Role == "operate" && !slices.Contains(forOperators, o.Name)) {
			s.t.Errorf("%s changes something with the role %s", o.Name, o.Role)
		}

		try := func(who account, role string, headers ...string) {
			request := m.value("", o.request())
			if o.Name == "explainPacket" && who != accounts["read"] {
				request = object{} // each valid request loads the BPF programs, and the role is checked first
			}

			code, body := s.call(who, o.Name, request, append(headers, control.HeaderReason, "table")...)
			allowed := slices.Index(roles, role) >= slices.Index(roles, o.Role)
			if strings.HasPrefix(o.path, "/v1/accounts") { // it also needs a delegate that acts for no user
				allowed = role == "root"
			}
			if allowed == (code == 403) {
				s.t.Errorf("%s needs the role %s; with %s %q: %d %.200s", o.Name, o.Role, role, headers, code, body)
			}
			if o.Audited {
				attempts[o.Name]++
			}
		}

		for _, role := range roles {
			try(accounts[role], role)
		}

		try(console, "read", control.HeaderUser, "bob", control.HeaderRole, "read")
		try(console, "operate", control.HeaderUser, "bob", control.HeaderRole, "root") // never more than the delegate has
	}

	audited := map[string]int{}
	for _, refused := range []bool{false, true} {
		trail := get[audit.Trail](s, root, "listChanges", object{"refused": refused, "limit": 10000})
		for _, e := range trail.Entries {
			if e.Reason == "table" && trail.Broken == "" {
				audited[e.Operation]++
			}
		}
	}

	if diff := cmp.Diff(attempts, audited); diff != "" {
		s.t.Errorf("attempts at changes (-made +audited):\n%s", diff)
	}
}

// delegates checks that who, from where and why reach the audit and the events, and that only a delegate can name them.
func (s *site) delegates() {
	weigh := object{"real_server": "192.0.2.12", "weight": 5}
	headers := []string{control.HeaderUser, "%E7%8E%8B", control.HeaderFrom, "203.0.113.7", control.HeaderRole, "root", control.HeaderReason, "new%0Adisk"}
	if code, body := s.call(accounts["administer"], "setOverride", weigh, headers...); code != 403 {
		s.t.Errorf("a user who is no delegate acts for another: %s", body)
	}
	if got := get[control.Caller](s, root, "getCaller", nil, headers...); got.Role != control.Administrator {
		s.t.Errorf("root passes the role %s on", got.Role)
	}

	get[any](s, console, "setOverride", weigh, headers...)
	want := control.Caller{Name: "王", From: "203.0.113.7", Via: "uid 64004", Role: control.Operator, Reason: "new disk"}
	if got := get[audit.Trail](s, root, "listChanges", nil).Entries; len(got) != 1 || got[0].Caller != want {
		s.t.Errorf("the audit has %+v, want %+v", got, want)
	}

	events := get[[]status.Event](s, root, "listEvents", nil)
	if !slices.ContainsFunc(events, func(e status.Event) bool {
		return e.Message == "王 gave weight 5 to 192.0.2.12" &&
			e.By == want.Name &&
			e.From == want.From &&
			e.Reason == want.Reason
	}) {
		s.t.Errorf("the change is not in the events: %+v", events)
	}
}
