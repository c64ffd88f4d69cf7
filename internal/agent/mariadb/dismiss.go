package mariadb

import (
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// dismiss drops the accounts and connections of the servers that the configuration no longer lists.
// On the primary, it also removes disconnected replicas outside the cluster from the stored list of
// hosts that may acknowledge commits. Only init calls it, because an agent may run with an older
// configuration.
func (c *Cluster) dismiss(ctx context.Context) error {
	s := c.self
	if err := c.lockSelf(ctx); err != nil {
		return err
	}

	a, err := s.readAudience(ctx)
	if err != nil {
		return fmt.Errorf("%s: list its replicas: %w", s.Name, err)
	}

	for _, host := range c.servers.states().Unlisted(topology.Ackers{Servers: a.accounts}) {
		err := s.writeLocal(ctx, "shut out "+host, "DROP USER IF EXISTS ?@?, ?@?", replicaAccount, host, adminAccount, host)
		if err != nil {
			return err
		}

		s.dropAdmin(ctx, &a, host)
		for _, r := range a.readers {
			if r.user == replicaAccount && r.host == host {
				_ = s.Exec(ctx, "KILL CONNECTION "+r.id) // if it stays, it is reported as a stranger
			}
		}
	}

	if s != c.servers.writer() {
		return nil
	}

	return c.renewAckers(ctx, s)
}

// dropAdmin ends the sessions of Drover's commands and agent on the given host.
func (s *server) dropAdmin(ctx context.Context, a *audience, host string) {
	var sessions []reader
	_ = s.Each(ctx, func(r sqlconn.Row) { sessions = append(sessions, reader{r["id"], replicaAccount, r["host"]}) }, // they can't log in again
		"SELECT id, host FROM information_schema.processlist WHERE user=?", adminAccount)

	for _, r := range sessions {
		if a.address(ctx, r) == host {
			_ = s.Exec(ctx, "KILL CONNECTION "+r.id) // it may have left by itself
		}
	}
}

// renewAckers waits until the servers that drover.conf does not list have disconnected from the
// primary p. It then rewrites the stored list of hosts that may acknowledge commits, from p's
// accounts and current connections.
func (c *Cluster) renewAckers(ctx context.Context, p *server) error {
	var a audience
	err := session.Poll(ctx, session.AnswerTimeout, func() (gone bool, err error) {
		a, err = p.readAudience(ctx)
		return !slices.ContainsFunc(a.readers, func(r reader) bool {
			return r.user == replicaAccount && c.servers.at(r.host) == nil
		}), err
	})
	if err != nil {
		return fmt.Errorf("%s: shut out the servers that drover.conf does not list: %w", p.Name, err)
	}

	var last topology.Ackers
	if err := p.refresh(ctx); err != nil || !p.canCommit() || !p.Record.Notes.Get(topology.AckersNote, &last) {
		return err // its agent writes the note when it can
	}

	last.Strangers = slices.DeleteFunc(last.Strangers, func(name string) bool {
		return !slices.ContainsFunc(a.readers, func(r reader) bool { return r.String() == name })
	})
	return c.writeNote(ctx, p, topology.AckersNote, c.servers.nextAckers(last, audience{accounts: a.accounts}))
}
