// Package clustertest builds clusters for unit tests: real identities and signatures over a store in memory. It works
// inside testing/synctest.
package clustertest

import (
	"context"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
)

// A Cluster is a set of members that share a store. Its sessions are closed when the test ends.
type Cluster struct {
	Server *memory.Server

	t        testing.TB
	admins   []*cluster.Session // a session of each director that Cut does not affect
	sessions []*cluster.Session
	added    byte
}

// New returns a cluster without members.
func New(t testing.TB) *Cluster { return &Cluster{Server: memory.New(), t: t} }

// Add joins a machine, and returns its session. The nth machine has the address 192.0.2.n. If the
// first is no director, one with the name "founder" is added before it. All sessions know the new
// roster when Add returns, even if they are cut.
func (c *Cluster) Add(name string, roles ...cluster.Role) *cluster.Session {
	c.t.Helper()
	return c.AddAt(name, netip.AddrFrom4([4]byte{192, 0, 2, c.added + 1}), roles...)
}

// AddAt is Add with an address.
func (c *Cluster) AddAt(name string, address netip.Addr, roles ...cluster.Role) *cluster.Session {
	c.t.Helper()
	if len(c.admins) == 0 && !slices.Contains(roles, cluster.Director) {
		c.Director()
	}
	c.added++
	return c.join(name, address, roles)
}

func (c *Cluster) join(name string, address netip.Addr, roles []cluster.Role) *cluster.Session {
	c.t.Helper()

	ctx := context.Background()
	folder := c.t.TempDir()
	at := netip.AddrPortFrom(address, 7420)
	if len(c.admins) == 0 {
		c.must(cluster.Init(folder, cluster.Machine{Name: name, Address: at, Roles: roles}, nil))
	} else {
		token, err := c.Director().Invite(ctx, roles, time.Hour)
		c.must(err)
		candidate := cluster.NewCandidate()
		welcome, err := c.Director().Admit(ctx, candidate.Request(token, name, at, ""))
		c.must(err)
		c.must(candidate.Save(folder, token, welcome))
	}

	if slices.Contains(roles, cluster.Director) {
		c.admins = append(c.admins, c.open(folder))
		c.must(c.Director().Repair(ctx))
	}

	c.spread(c.Director())
	return c.open(folder)
}

// Director returns a session of the oldest director. Add does not return this session, so it is not cut with that one.
func (c *Cluster) Director() *cluster.Session {
	c.t.Helper()
	if len(c.admins) == 0 {
		c.join("founder", netip.MustParseAddr("198.51.100.254"), []cluster.Role{cluster.Director})
	}
	return c.admins[0]
}

// Reopen returns another session on the folder of s, as a second process or a restarted one would have.
func (c *Cluster) Reopen(s *cluster.Session) *cluster.Session {
	c.t.Helper()
	return c.open(s.Folder())
}

// Cut takes a session off the store, or connects it again.
func (c *Cluster) Cut(s *cluster.Session, cut bool) { s.Store().(*memory.Client).Cut(cut) }

// Remove revokes the machine of s.
func (c *Cluster) Remove(s *cluster.Session) {
	c.t.Helper()
	id := s.Self().ID
	c.admins = slices.DeleteFunc(c.admins, func(admin *cluster.Session) bool { return admin.Self().ID == id })
	c.Change(func(r *cluster.Roster) { r.Remove(id) })
}

// Change changes the roster. All sessions know the result when it returns.
func (c *Cluster) Change(change func(*cluster.Roster)) {
	c.t.Helper()

	_, err := c.Director().ChangeRoster(context.Background(), func(r *cluster.Roster) error {
		change(r)
		return nil
	})

	c.must(err)
	c.spread(c.Director())
}

func (c *Cluster) spread(from *cluster.Session) {
	c.t.Helper()

	for _, s := range c.sessions {
		err := s.AcceptRoster(from.SignedRoster())
		if s.Err() == nil {
			c.must(err)
		}
	}
}

func (c *Cluster) open(folder string) *cluster.Session {
	c.t.Helper()
	s, err := cluster.OpenOn(folder, c.Server.Client())
	c.must(err)
	c.t.Cleanup(s.Close)
	c.sessions = append(c.sessions, s)
	return s
}

func (c *Cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}
