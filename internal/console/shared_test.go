package console

import (
	"context"
	"net/http"
	"os"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/daemon/status"
	shared "github.com/drover-lvs/drover/internal/director/accounts"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// siteIn returns a console whose director is a member of c.
func siteIn(t *testing.T, c *clustertest.Cluster, name string) (*site, *cluster.Session) {
	t.Helper()

	session := c.Add(name, cluster.Director)
	part := shared.New(cluster.Source{Folder: session.Folder(), Await: func(ctx context.Context, _ string) (*cluster.Session, error) {
		if session.Err() != nil {
			<-ctx.Done()
		}
		return session, ctx.Err()
	}})

	done := make(chan error)
	go func() { done <- part.Run(t.Context()) }()
	t.Cleanup(func() { must.NoError(t, <-done) })

	s := newSite(t, part.Routes()...)
	must.Eventually(t, "the director serves accounts", func() bool { return s.syncShared(t.Context()) == nil })
	return s, session
}

func (s *site) learns(what string, holds func(*accounts) bool) {
	s.t.Helper()
	must.Eventually(s.t, what, func() bool { return s.syncShared(s.t.Context()) == nil && holds(s.store.read()) })
}

func (s *site) knownVersion() string {
	s.link.mu.Lock()
	defer s.link.mu.Unlock()

	return s.link.known
}

func TestConsolesShareAccounts(t *testing.T) {
	t.Parallel()

	c := clustertest.New(t)
	ctx := t.Context()
	a, _ := siteIn(t, c, "lb1")
	b, link := siteIn(t, c, "lb2")
	adminA, adminB := a.admin(), b.admin()
	adminA.add("bob", control.Administrator)
	adminB.want("ok", "POST /console/users", NewUser{"bob", control.Reader, password + " of lb2"})
	adminA.program(NewToken{Name: "ci", Role: control.Reader, Days: 1})

	program := adminB.program(NewToken{Name: "ci", Role: control.Operator, Days: 1})
	for _, who := range []*browser{adminB, program} {
		who.want("forbidden", "GET /v1/accounts", nil)
	}

	_, err := NewShell(a.folder).Share(ctx, ShareRequest{})
	must.NoError(t, err)

	want := []SharedAccount{
		{"user", "admin", control.Administrator, "cluster", ""},
		{"user", "admin@lb2", control.Administrator, "here", "admin"},
		{"user", "bob", control.Administrator, "cluster", ""},
		{"user", "bob@lb2", control.Reader, "here", "bob"},
		{"token", "ci", control.Reader, "cluster", ""},
		{"token", "ci@lb2", control.Operator, "here", "ci"},
	}

	for _, dry := range []bool{true, false} {
		equal(t, "users on lb2 before it shares", 2, len(b.store.read().Users))
		got, err := NewShell(b.folder).Share(ctx, ShareRequest{DryRun: dry})
		must.NoError(t, err)
		equal(t, "the merge", want, got)
	}

	a.learns("the users of lb2", func(all *accounts) bool { return len(all.Users) == 4 })
	a.browser().logIn("wrong_login", "bob", password+" of lb2").logIn("ok", "bob@lb2", password+" of lb2")
	bob := b.browser().logIn("ok", "bob", password)
	program.reads("ok")

	adminA.want("ok", "DELETE /console/users?name=bob", nil).want("ok", "DELETE /console/tokens?name=ci@lb2", nil)
	b.learns("the removals", func(all *accounts) bool { return len(all.Tokens) == 1 })
	bob.reads("unauthorized")
	program.reads("unauthorized")
	if trail := b.text("audit.jsonl"); !strings.Contains(trail, "removed the user bob on lb1") {
		t.Errorf("the audit trail of lb2:\n%s", trail)
	}

	fresh, _ := siteIn(t, c, "lb3")
	fresh.learns("all users", func(all *accounts) bool { return len(all.Users) == 3 })

	c.Cut(link, true)
	b.stop()
	b.start()

	admin := b.browser().logIn("ok", "admin", password)
	admin.want("not_shared", "DELETE /console/users?name=bob@lb2", nil)
	must.NoError(t, NewShell(b.folder).Unshare(ctx))
	admin.want("ok", "DELETE /console/users?name=bob@lb2", nil)
}

func TestARecoveryCodeWorksOnceInTheCluster(t *testing.T) {
	t.Parallel()

	c := clustertest.New(t)
	a, link := siteIn(t, c, "lb1")
	b, _ := siteIn(t, c, "lb2")

	a.admin()
	must.NoError(t, a.store.update(editUser("admin", func(u *account) error {
		u.TOTP = secondFactor{Key: "AAAAAAAA", Recovery: []string{digest("aaaabbbbccccdddd"), digest("another")}}
		return nil
	})))

	_, err := NewShell(a.folder).Share(t.Context(), ShareRequest{})
	must.NoError(t, err)
	b.learns("the user", func(all *accounts) bool { return len(all.Users) == 1 })

	// With no new version to merge, only the login can make lb1 report the code.
	a.learns("its own version", func(*accounts) bool { return a.knownVersion() == b.knownVersion() })
	c.Cut(link, true)

	login := Login{"admin", password, "aaaa-bbbb-cccc-dddd"}
	a.browser().want("ok", "POST /console/login", login)
	c.Cut(link, false)
	b.learns("the used code", func(all *accounts) bool {
		return a.syncShared(t.Context()) == nil && len(all.Users["admin"].TOTP.Recovery) == 1
	})
	b.browser().want("wrong_code", "POST /console/login", login)
}

func TestSharedAccountsOfFormat1Open(t *testing.T) {
	t.Parallel()

	sample, err := os.ReadFile("testdata/shared-accounts-1.json")
	must.NoError(t, err)

	s := newSite(t, control.Route{Pattern: "GET /v1/accounts", Handle: func(w http.ResponseWriter, _ *http.Request) error {
		control.Answer(w, http.StatusOK, status.SharedAccounts{Director: "lb2", Version: "0.1", Data: string(sample)})
		return nil
	}})

	s.learns("the sample", func(all *accounts) bool {
		return all.Users["alice"].Password.Memory == 65536 &&
			all.Tokens["ab"].By == "alice" &&
			all.Shared == sharing{"A", 2}
	})
}
