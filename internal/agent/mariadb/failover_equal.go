package mariadb

import (
	"context"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

// standIn returns a replica to promote in place of s, if the data of s is known to differ. Otherwise it returns nil.
func (c *Cluster) standIn(s *server) *server {
	if !c.servers.differs(s) || s.Errant() {
		return nil
	}

	for _, peer := range c.servers.usable() {
		isReplica := peer.Source.Exists() && !peer.Writable
		appliesAll := !peer.Broken() && peer.Source.Filter == ""
		canFollow := len(peer.extraGTIDs(s.FullHistory())) == 0
		getsWrites := c.Unused.Check(peer.Name) == nil

		if isReplica && appliesAll && canFollow && getsWrites && c.servers.equal(peer) {
			return peer
		}
	}

	return nil
}

func errDiffers(s, equal *server) error {
	return fmt.Errorf("the data of %s differs from the primary's: choose %s, or see drover mariadb status",
		s.Name, equal.Name)
}

// checkChoice returns the election to run in place of e. It refuses an operator's choice of a server whose
// data differs.
func (c *Cluster) checkChoice(e Election, best decide.Candidate) (Election, error) {
	o := operatorOf(e)

	for _, s := range c.servers {
		standIn := c.standIn(s)
		if standIn == nil {
			continue
		}

		if s.Name == o.To && !o.AcceptLoss {
			return nil, errDiffers(s, standIn)
		}

		// The stand-in may lack the last commits. So the best candidate wins, and passToEqual passes the commits on.
		choseStandInOfBest := s.Name == best.Name && standIn.Name == o.To
		if choseStandInOfBest && len(best.Risks) == 0 {
			return Operator{}, nil
		}
	}

	return e, nil
}

// passToEqual returns the server to promote. If the winner's data differs, that server is an equal replica, which first
// gets the winner's last commits.
func (c *Cluster) passToEqual(ctx context.Context, e Election, winner *server) *server {
	standIn := c.standIn(winner)
	if standIn == nil || operatorOf(e).To == winner.Name {
		return winner
	}

	// A primary whose data differs is better than no primary.
	if err := c.catchUpWith(ctx, standIn, winner); err != nil {
		c.notify("%s takes over although its data differs, because %s can't catch up: %v",
			winner.Name, standIn.Name, err)
		return winner
	}

	return standIn
}

// catchUpWith makes the fenced replica s apply all that the winner has.
func (c *Cluster) catchUpWith(ctx context.Context, s, winner *server) error {
	// The relay log comes first, because a change of the source discards it.
	if err := c.applyRelayLog(ctx, s); err != nil {
		return err
	}

	if s.Applied.Behind(winner.Applied) > 0 {
		if err := c.replicateFrom(ctx, s, winner); err != nil {
			return err
		}
		if err := s.awaitReceived(ctx, winner.Applied, session.Forever); err != nil {
			return err
		}
	}

	return c.awaitApplied(ctx, s, winner.Applied, session.Forever)
}
