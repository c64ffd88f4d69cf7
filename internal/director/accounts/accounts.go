// Package accounts keeps the consoles' users and tokens in the cluster. A console has no privileges, so its director
// signs and encrypts them for it. The director does not look inside. See docs/design/cluster.md#one-configuration.
package accounts

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

const documentName = "accounts"

// A Part is the director's part that serves the shared accounts to its console.
type Part struct {
	source cluster.Source
	member atomic.Pointer[member] // nil outside of a cluster

	directory atomic.Pointer[directoryReport]
}

type member struct {
	session *cluster.Session
	known   cluster.Document
}

// New returns the part for a director's cluster.
func New(source cluster.Source) *Part { return &Part{source: source} }

// Set does nothing, because this part has no settings in the configuration.
func (*Part) Set(*config.Config) {}

// Run follows the accounts whenever the machine is a member, until ctx ends.
func (p *Part) Run(ctx context.Context) error {
	return p.source.While(ctx, func(ctx context.Context, s *cluster.Session) error {
		defer p.member.Store(nil)
		for d := range s.Follow(ctx, documentName) {
			p.member.Store(&member{s, d})
		}
		return nil
	})
}

// Routes returns the API routes for the console.
func (p *Part) Routes() []control.Route {
	return []control.Route{
		control.Typed(control.Op{
			Pattern: "GET /v1/accounts",
			Name:    "getSharedAccounts",
			Role:    control.Administrator,
			Summary: "Fetch the accounts that the consoles share; only for a delegate that acts for no user",
		}, p.get),
		control.Typed(control.Op{
			Pattern: "PUT /v1/accounts",
			Name:    "putSharedAccounts",
			Role:    control.Administrator,
			Secret:  true,
			Limit:   2 * cluster.MaxDocumentSize,
			Summary: "Replace the accounts that the consoles share; only for a delegate that acts for no user",
		}, p.put),
		p.directoryRoute(),
	}
}

func versionOf(d *cluster.Document) string { return fmt.Sprintf("%d.%d", d.Era, d.Serial) }

// admit returns the link to the cluster, or nil outside of one. The accounts hold password hashes and TOTP keys, so
// they are for the console itself, and not for the users whose requests it passes on.
func (p *Part) admit(ctx context.Context) (*member, error) {
	if !control.CallerOf(ctx).Delegate {
		return nil, errNoConsole()
	}

	m := p.member.Load()
	if m == nil && p.source.Joined() {
		return nil, control.Conflict(`the director can't use its cluster yet: see "drover status"`)
	}

	return m, nil
}

func (p *Part) get(ctx context.Context, q status.AccountsQuery) (status.SharedAccounts, error) {
	m, err := p.admit(ctx)
	if m == nil {
		return status.SharedAccounts{}, err
	}

	d := m.known
	if q.Fresh {
		if d, err = m.read(ctx); err != nil {
			return status.SharedAccounts{}, err
		}
	}

	a := status.SharedAccounts{Director: m.session.Self().Name, Version: versionOf(&d)}
	if a.Version != q.Known {
		a.Data = string(d.Data)
	}

	return a, nil
}

// read returns the newest version. If the store has a stale or forged one, that is the version on disk.
func (m *member) read(ctx context.Context) (cluster.Document, error) {
	d, err := m.session.Read(ctx, documentName)
	if err != nil && !errors.Is(err, cluster.ErrStale) && !errors.Is(err, cluster.ErrForged) {
		return d, control.Conflict("%v", err)
	}
	return d, nil
}

func (p *Part) put(ctx context.Context, a status.SharedAccounts) (status.SharedAccounts, error) {
	m, err := p.admit(ctx)
	if err != nil {
		return status.SharedAccounts{}, err
	}
	if m == nil {
		return status.SharedAccounts{}, control.Conflict(`this director is in no cluster: see "drover cluster init"`)
	}

	d, err := m.read(ctx)
	if err != nil {
		return status.SharedAccounts{}, err
	}

	err = store.ErrChanged
	if versionOf(&d) == a.Version {
		d, err = m.session.Write(ctx, documentName, []byte(a.Data), d, cluster.Director)
	}
	if err != nil {
		e := control.Conflict("%v", err)
		if errors.Is(err, store.ErrChanged) {
			e.Code = status.CodeAccountsChanged
		}
		return status.SharedAccounts{}, e
	}

	control.Did(ctx, "stored the consoles' accounts")
	return status.SharedAccounts{Director: m.session.Self().Name, Version: versionOf(&d)}, nil
}
