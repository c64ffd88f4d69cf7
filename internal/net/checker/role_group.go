package checker

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// A wrongRole is the error for a healthy server that should not get this pool's traffic. A retry would not change it.
type wrongRole string

func (w wrongRole) Error() string { return string(w) }

// roleGroups holds the latest replication state of each MariaDB server that a Runner checks for
// being writer or reader. Checks compare these states, because one server's answer is not enough:
// an old primary still claims to be the primary.
type roleGroups struct {
	mu       sync.Mutex // protects the fields below, and all that the members hold
	members  []*roleMember
	draining []netip.Addr
	disabled map[string][]netip.Addr // by Role.Group
}

type roleMember struct {
	Role
	address    netip.Addr
	roleSample               // the last good one: an epoch is not forgotten when its server dies
	err        error         // of the last probe
	stalled    bool          // the heartbeat has stopped
	beatAt     time.Time     // when the heartbeat last advanced
	fresh      bool          // a replica that is recent enough to read from
	serving    bool          // it is in its pool
	probed     chan struct{} // closed after the first probe
	cancel     func()        // cancels the probe in progress
}

// stalledAfter is how long the MariaDB primary's heartbeat counter may stand still. After that,
// comparing heartbeats can't show a replica's lag, so we also use its Seconds_Behind_Master.
const stalledAfter = 2 * time.Second

func (g *roleGroups) join(r *Role, address netip.Addr, serving bool) *roleMember {
	g.mu.Lock()
	defer g.mu.Unlock()

	m := &roleMember{Role: *r, address: address, serving: serving, probed: make(chan struct{}), cancel: func() {}}
	g.members = append(g.members, m)
	return m
}

func (g *roleGroups) leave(m *roleMember) {
	g.mu.Lock()
	defer g.mu.Unlock()

	m.markProbed()
	g.members = slices.DeleteFunc(g.members, func(other *roleMember) bool { return other == m })
}

func (m *roleMember) markProbed() {
	select {
	case <-m.probed:
	default:
		close(m.probed)
	}
}

// peers returns the MariaDB servers whose replication states are compared with m's: the servers with the same
// Role.Group, m included.
func (g *roleGroups) peers(m *roleMember) []*roleMember {
	return slices.DeleteFunc(slices.Clone(g.members), func(other *roleMember) bool { return other.Group != m.Group })
}

func (g *roleGroups) begin(m *roleMember, cancel func()) (serving bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	m.cancel = cancel
	return m.serving
}

// record stores the replication state or the error from a probe of MariaDB server m. If the state
// shows that a new primary was promoted, record cancels the running probe of the old primary, which
// may never answer.
func (g *roleGroups) record(m *roleMember, s roleSample, err error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	defer m.markProbed()

	m.err = err
	if err != nil {
		return
	}

	if s.heartbeat != m.heartbeat {
		m.beatAt = time.Now()
	}

	m.roleSample = s
	m.stalled = time.Since(m.beatAt) > stalledAfter

	for _, peer := range g.peers(m) {
		if peer.Writer && peer.serving && peer.epoch > 0 && peer.epoch < s.epoch && peer.id != s.primaryID {
			peer.cancel()
		}
	}
}

// awaitPeers blocks until each MariaDB server with the same Role.Group as m has been probed once, or ctx ends.
func (g *roleGroups) awaitPeers(ctx context.Context, m *roleMember) {
	g.mu.Lock()
	peers := g.peers(m)
	g.mu.Unlock()

	for _, peer := range peers {
		select {
		case <-peer.probed:
		case <-ctx.Done():
		}
	}
}

func (g *roleGroups) judge(m *roleMember) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	if m.Writer {
		return m.asWriter(g.peers(m))
	}

	return m.asReader(g.peers(m), slices.Concat(g.draining, g.disabled[m.Group]))
}

// SetDraining names the machines that have asked to be drained. If no other replica can take the
// reads, the primary passes its reader check, so that the pool can spare them.
func (r *Runner) SetDraining(machines []netip.Addr) {
	r.roles.mu.Lock()
	defer r.roles.mu.Unlock()
	r.roles.draining = slices.Clone(machines)
}

// SetDisabled names the servers of a Role.Group that get no connections even if they pass their
// checks. The primary does not leave the reads to them.
func (r *Runner) SetDisabled(group string, servers []netip.Addr) {
	r.roles.mu.Lock()
	defer r.roles.mu.Unlock()

	if r.roles.disabled == nil {
		r.roles.disabled = map[string][]netip.Addr{}
	}

	if len(servers) == 0 {
		delete(r.roles.disabled, group)
		return
	}

	r.roles.disabled[group] = slices.Clone(servers)
}

// setServing records whether a MariaDB server gets traffic from its pool of writers or readers. A
// server that doesn't answer stays in the pool while its check has retries left.
func (g *roleGroups) setServing(m *roleMember, serving bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	m.serving = serving
}

// The reasons for which a healthy server stays out of a pool.
const (
	isReplica    = "it is a replica"
	replicaReads = "a replica takes the reads"
	replaced     = "it is no longer the primary"
	readOnly     = "it is read-only"
)

// StandsBy reports whether the server is healthy, but has a different role from the one that the check requires.
func (r Result) StandsBy() bool {
	return r.Final && (r.Reason == isReplica || r.Reason == replicaReads)
}

// ChangesRole reports whether the server answers, and stands by or is handing over to another primary.
func (r Result) ChangesRole() bool {
	handsOver := r.Final && (r.Reason == replaced || r.Reason == readOnly)
	return r.StandsBy() || handsOver
}

func (m *roleMember) claimsPrimary() bool { return m.epoch > 0 && m.id == m.primaryID }

func (m *roleMember) outdated(peers []*roleMember) bool {
	return slices.ContainsFunc(peers, func(p *roleMember) bool { return p.epoch > m.epoch })
}

func (m *roleMember) asWriter(peers []*roleMember) error {
	switch {
	case m.claimsPrimary() && m.outdated(peers):
		return wrongRole(replaced)
	case m.err != nil:
		return m.err
	case !m.claimsPrimary():
		return wrongRole(isReplica)
	case !m.writable:
		return wrongRole(readOnly)
	case !m.serving && !m.canCommit:
		return wrongRole("no replica acknowledges")
	}

	return nil
}

func (m *roleMember) asReader(peers []*roleMember, draining []netip.Addr) error {
	if m.err != nil {
		m.fresh = false
		return m.err
	}

	var primary *roleMember
	for _, p := range peers {
		if p.err == nil && p.claimsPrimary() && !p.outdated(peers) {
			primary = p
		}
	}

	if m == primary {
		m.fresh = false
		takesReads := func(p *roleMember) bool { return p.fresh && !slices.Contains(draining, p.address) }
		if slices.ContainsFunc(peers, takesReads) {
			return wrongRole(replicaReads)
		}
		return nil
	}

	err := m.asReplica(primary, peers)
	m.fresh = err == nil

	relieved := slices.ContainsFunc(peers, func(p *roleMember) bool { return p != m && p.err == nil && p.serving })
	if m.serving && primary != nil && !relieved {
		return nil // until the primary's next check lets it in, or the VIP would have no server
	}

	return err
}

// asReplica returns nil if server m is a replica with little enough lag to serve reads. It measures
// lag by comparing the servers' replicated heartbeats, which are counters, so no clocks need to
// agree. Without a primary, the most advanced replicas serve.
func (m *roleMember) asReplica(primary *roleMember, peers []*roleMember) error {
	otherSource := primary != nil && primary.writable && m.sourceID != primary.id
	if !m.isReplica || otherSource {
		return wrongRole("it is not replicating")
	}
	if m.differs &&
		(primary != nil || slices.ContainsFunc(peers, func(p *roleMember) bool { return p.fresh && !p.differs })) {
		return wrongRole("its data differs")
	}

	var lag time.Duration
	for _, p := range peers {
		if !p.outdated(peers) {
			lag = max(lag, p.heartbeat-m.heartbeat)
		}
	}

	if primary != nil && primary.stalled {
		lag = max(lag, m.behind)
	}
	if lag > m.MaxLag || !m.fresh && lag > m.MaxLag/2 {
		return wrongRole("it is too far behind")
	}

	return nil
}
