package mariadb

import (
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// lastReplica reports whether p uses semi-sync and no server but the local one acknowledges, so that p's commits wait
// while the local server is away.
func (c *Cluster) lastReplica(p *server) bool {
	return p.SemiSync && len(c.servers.without(c.self).witnesses(p)) == 0
}

// soleWitness reports whether the local server is the only replica that acknowledges the commits of the primary p.
func (c *Cluster) soleWitness(p *server) bool {
	return c.lastReplica(p) && slices.Contains(c.servers.witnesses(p), c.self)
}

func errSoleWitness(s *server, why error) error {
	return fmt.Errorf("a clone would stop all writes, because only %s acknowledges them and %w: fix that, or see drover mariadb alone --help", s.Name, why)
}

// commitAloneMeanwhile lets the primary p commit without a replica until the local server has caught up. If
// Cluster.Alone refuses, that is an error, unless p's commits are waiting already. It gives up the local
// server's advisory lock, and takes it again.
func (c *Cluster) commitAloneMeanwhile(ctx context.Context, p *server) error {
	s := c.self
	writesWork := c.soleWitness(p)

	// Alone locks all servers, and must take the locks in their order.
	if err := s.unlock(ctx); err != nil {
		return err
	}

	_, err := c.Alone(ctx, false)
	if err == nil && c.servers.writer() == p {
		// The mode AlonePlanned would not end by itself.
		err = p.markAlone(ctx, topology.Alone)
	}

	// If unlocking fails, the end of the session frees the lock.
	c.servers.usable().without(s).inParallel(func(peer *server) {
		if err := peer.unlock(ctx); err != nil {
			peer.markDown(err)
		}
	})

	switch {
	case err == nil:
		c.notify("%s has no other replica, so it commits alone until %s has caught up.", p.Name, s.Name)
	case writesWork:
		return errSoleWitness(s, err)
	default:
		c.notify("Writes wait until %s has caught up, unless you run drover mariadb alone.", s.Name)
	}

	return c.lockSelf(ctx)
}
