package console

import (
	"context"
	"fmt"
	"net/http"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/must"
)

// A document stands in for the directors' accounts, where a test must choose the order of events.
type document struct {
	beforePut chan func()  // each runs once
	lag       atomic.Int32 // by how many versions the directors' copies lag

	mu       sync.Mutex // protects versions
	versions []string
}

func (d *document) routes(director string) []control.Route {
	get := func(_ context.Context, q status.AccountsQuery) (status.SharedAccounts, error) {
		d.mu.Lock()
		defer d.mu.Unlock()

		n := len(d.versions)
		if !q.Fresh {
			n -= int(d.lag.Load())
		}

		a := status.SharedAccounts{Director: director, Version: fmt.Sprint(n)}
		if n > 0 && a.Version != q.Known {
			a.Data = d.versions[n-1]
		}

		return a, nil
	}

	put := func(_ context.Context, a status.SharedAccounts) (status.SharedAccounts, error) {
		if len(d.beforePut) > 0 {
			(<-d.beforePut)()
		}

		d.mu.Lock()
		defer d.mu.Unlock()

		if a.Version != fmt.Sprint(len(d.versions)) {
			return a, refusal(http.StatusConflict, status.CodeAccountsChanged, "changed")
		}

		d.versions = append(d.versions, a.Data)
		return status.SharedAccounts{Director: director, Version: fmt.Sprint(len(d.versions))}, nil
	}

	return []control.Route{
		control.Typed(control.Op{Pattern: "GET /v1/accounts", Role: control.Administrator}, get),
		control.Typed(control.Op{Pattern: "PUT /v1/accounts", Role: control.Administrator}, put),
	}
}

// twoConsoles returns the administrators admin on lb1 and bob on lb2, whose consoles share their accounts.
func twoConsoles(t *testing.T) (d *document, admin, bob *browser) {
	d = &document{beforePut: make(chan func(), 1)}
	a := newStillSite(t, d.routes("lb1")...)
	b := newStillSite(t, d.routes("lb2")...)
	admin = a.admin().want("ok", "POST /console/users", NewUser{"bob", control.Administrator, password})

	_, err := NewShell(a.folder).Share(t.Context(), ShareRequest{})
	must.NoError(t, err)
	must.NoError(t, b.syncShared(t.Context()))

	return d, admin, b.browser().logIn("ok", "bob", password)
}

func TestAdministratorsCannotRemoveEachOther(t *testing.T) {
	t.Parallel()

	d, admin, bob := twoConsoles(t)
	first := make(chan string, 1)
	d.beforePut <- func() { first <- admin.call("DELETE /console/users?name=bob", nil) }
	bob.want("forbidden", "DELETE /console/users?name=admin", nil).reads("unauthorized")
	equal(t, "the first removal", "ok", <-first)
	equal(t, "audit of lb2", []string{"admin removed the user bob on lb1"}, bob.site.trail(&bob.site.done, "shareAccounts"))
}

func TestAnOldCopyBringsNoUserBack(t *testing.T) {
	t.Parallel()

	d, admin, bob := twoConsoles(t)
	admin.want("ok", "DELETE /console/users?name=bob", nil)
	d.lag.Store(1)
	must.NoError(t, admin.site.syncShared(t.Context()))
	admin.logIn("wrong_login", "bob", password)

	list, err := NewShell(bob.site.folder).Share(t.Context(), ShareRequest{})
	must.NoError(t, err)
	equal(t, "after sharing again", []SharedAccount{{"user", "admin", control.Administrator, "both", ""}}, list)
}

func TestUnchangedAccountsAreNotStoredAgain(t *testing.T) {
	t.Parallel()
	_, _, bob := twoConsoles(t)
	before := bob.site.store.read()
	must.NoError(t, bob.site.syncShared(t.Context()))
	equal(t, "the same snapshot", true, before == bob.site.store.read())
}

func TestForeignAccountsAreNotAdopted(t *testing.T) {
	t.Parallel()

	for name, row := range map[string]struct{ data, err, change string }{
		"another cluster": {`{"format":1,"id":"B","users":{"eve":{}}}`, "<nil>", "ok"},
		"a newer format":  {`{"format":2}`, "the shared accounts are from a newer Drover", "not_shared"},
		"no users":        {`{"format":1,"id":"A"}`, "the shared accounts are damaged", "not_shared"},
	} {
		s := newStillSite(t, (&document{versions: []string{row.data}}).routes("lb1")...)
		admin := s.admin()
		s.edit(func(a *accounts) { a.Shared.ID = "A" })
		equal(t, name, row.err, fmt.Sprint(s.syncShared(t.Context())))
		admin.want(row.change, "POST /console/users", NewUser{"bob", control.Reader, password}).reads("ok")
	}
}
