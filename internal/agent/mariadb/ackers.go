package mariadb

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A reader is a connection that reads a server's binary log.
type reader struct{ id, user, host string }

func (r reader) String() string { return r.user + "@" + r.host }

// An audience is a snapshot of the connections that read the primary's binary log.
type audience struct {
	accounts []string // hosts of Drover's replication account
	readers  []reader
	acking   int // how many readers have semi-sync on; MariaDB does not say which
}

func readAccountHosts(ctx context.Context, s *session.Session) ([]string, error) {
	return s.Column(ctx, "host", s.Spell("SELECT host FROM mysql.global_priv WHERE user='"+replicaAccount+"' ORDER BY host"))
}

func (s *server) readAudience(ctx context.Context) (a audience, err error) {
	if a.accounts, err = readAccountHosts(ctx, s.Session); err != nil {
		return a, err
	}

	err = s.Each(ctx, func(r sqlconn.Row) {
		a.readers = append(a.readers, reader{r["id"], r["user"], r["host"]})
		a.acking = int(r.Uint("acking"))
	}, s.Spell(`SELECT id, user, host, (SELECT variable_value FROM information_schema.global_status
		WHERE variable_name='Rpl_semi_sync_master_clients') acking FROM information_schema.processlist WHERE command LIKE 'Binlog%'`))

	for i, r := range a.readers {
		a.readers[i].host = a.address(ctx, r)
	}

	return a, err
}

// address returns the host from which r connects, resolved to an address if r uses Drover's replication account. The
// process list shows HOST:PORT, where HOST is a name unless skip_name_resolve is set.
func (a *audience) address(ctx context.Context, r reader) string {
	host := r.host
	host, _, _ = strings.CutLast(host, ":")

	if r.user != replicaAccount {
		return host
	}

	return a.resolve(ctx, host)
}

// resolve looks up a host name, and returns the first of its IP addresses that has Drover's
// replication account. If none has, or if host is an address already, it returns host.
func (a *audience) resolve(ctx context.Context, host string) string {
	if _, err := netip.ParseAddr(host); err == nil {
		return host
	}

	found, _ := net.DefaultResolver.LookupNetIP(ctx, "ip", host) // without an answer, the reader counts as a stranger
	for _, address := range found {
		if text := address.Unmap().String(); slices.Contains(a.accounts, text) {
			return text
		}
	}

	return host
}

// nextAckers updates the list of hosts that may acknowledge commits. It takes the previous list,
// and the connections that read the primary's binary log.
//
// A server stays listed until its account is dropped. A replica outside the cluster (stranger)
// stays until it is seen with semi-sync off. If it has only disconnected, it could come back at a
// time when an updated list can't reach the replicas.
func (l servers) nextAckers(last topology.Ackers, a audience) (next topology.Ackers) {
	var foreign, connected []string
	atLeast, atMost := 0, 0 // bounds on how many of Drover's replicas acknowledge
	for _, r := range a.readers {
		s := l.at(r.host)
		if r.user != replicaAccount || s == nil && !slices.Contains(a.accounts, r.host) {
			foreign = append(foreign, r.String())
			continue
		}

		if slices.Contains(connected, r.host) { // the primary has yet to notice that the old connection is dead
			atMost++
			continue
		}

		connected = append(connected, r.host)
		if s == nil || s.Err != nil {
			atMost++
		} else if s.Acking && s.Source.Connected() {
			atLeast, atMost = atLeast+1, atMost+1
		}
	}

	for _, host := range a.accounts {
		if l.at(host) != nil || slices.Contains(last.Servers, host) || slices.Contains(connected, host) {
			next.Servers = append(next.Servers, host)
		}
	}

	next.Strangers = slices.Clone(last.Strangers)
	switch {
	case a.acking > atMost:
		next.Strangers = append(next.Strangers, foreign...)
	case a.acking <= atLeast:
		next.Strangers = slices.DeleteFunc(next.Strangers, func(name string) bool {
			return slices.Contains(foreign, name)
		})
	}

	slices.Sort(next.Strangers)
	next.Strangers = slices.Compact(next.Strangers)
	return next
}

// observeAckers reads the replication connections of the primary p. It returns the updated list of hosts that may
// acknowledge p's commits, for p to store in drover.notes.
func (c *Cluster) observeAckers(ctx context.Context, p *server) (topology.Ackers, error) {
	var last topology.Ackers
	p.Record.Notes.Get(topology.AckersNote, &last)

	a, err := p.readAudience(ctx)
	if err != nil {
		return last, err
	}

	for i, r := range a.readers { // a replica that init has yet to take over is no stranger
		if !p.SemiSync && r.user != replicaAccount && c.servers.at(a.resolve(ctx, r.host)) != nil {
			a.readers[i] = reader{r.id, replicaAccount, a.resolve(ctx, r.host)}
		}
	}

	next := c.servers.nextAckers(last, a)
	if len(next.Strangers) <= len(last.Strangers) {
		return next, nil
	}

	// One of our replicas may have turned semi-sync on since its facts were read.
	c.servers.usable().without(p).refresh(ctx)
	return c.servers.nextAckers(last, a), nil
}

func (l servers) ackerProblems(p *server, a topology.Ackers) (list []Problem) {
	init := "on " + p.Name + ", run: drover mariadb init"
	if hosts := l.states().Unlisted(a); len(hosts) > 0 {
		list = problem(p.Name, "UNLISTED", "list it and reload the agents, or shut it out: "+init,
			"accepts acknowledgements from %s, which drover.conf does not list, so a failover could lose commits",
			strings.Join(hosts, ", "))
	}

	if len(a.Strangers) > 0 {
		variable := "rpl_semi_sync_slave_enabled"
		if p.Session != nil {
			variable = p.Spell(variable)
		}

		list = append(list, problem(p.Name, "STRANGER",
			"turn "+variable+" off there and restart its replication; if it is gone for good, "+init,
			"has had acknowledgements from another replica (%s), so a failover could lose commits",
			strings.Join(a.Strangers, " or "))...)
	}

	return list
}
