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

	for _, other := range c.servers.usable() {
		sound := other.Source.Exists() &&
			!other.Writable &&
			!other.Broken() &&
			other.Source.Filter == "" &&
			len(other.extraGTIDs(s.FullHistory())) == 0
		if sound && c.servers.equal(other) && c.Unused.Check(other.Name) == nil {
			return other
		}
	}

	return nil
}

func errDiffers(s, equal *server) error {
	return fmt.Errorf("the data of %s differs from the primary's: choose %s, or see drover mariadb status",
		s.Name, equal.Name)
}

// checkChoice refuses an operator's choice of a server that differs. If the operator names the
// stand-in of the best candidate, it returns an election for that candidate, from which passToEqual
// gets the last commits.
func (c *Cluster) checkChoice(e Election, best decide.Candidate) (Election, error) {
	o, _ := e.(Operator)
	for _, s := range c.servers {
		switch equal := c.standIn(s); {
		case equal == nil:
		case s.Name == o.To && !o.AcceptLoss:
			return nil, errDiffers(s, equal)
		case s.Name == best.Name && equal.Name == o.To && len(best.Risks) == 0:
			return Operator{}, nil
		}
	}

	return e, nil
}

// passToEqual returns the server to promote. If the winner's data differs, an equal replica first
// gets the winner's last commits, which no other server may have. If that fails, a primary that
// differs is better than none.
func (c *Cluster) passToEqual(ctx context.Context, e Election, winner *server) *server {
	equal := c.standIn(winner)
	if o, _ := e.(Operator); equal == nil || o.To == winner.Name {
		return winner
	}

	err := c.applyRelayLog(ctx, equal)
	if err == nil && equal.Applied.Behind(winner.Applied) > 0 {
		err = c.replicateFrom(ctx, equal, winner)
		if err == nil {
			err = equal.awaitReceived(ctx, winner.Applied, session.Forever)
		}
	}

	if err == nil {
		err = c.awaitApplied(ctx, equal, winner.Applied, session.Forever)
	}
	if err != nil {
		c.notify("%s takes over although its data differs, because %s can't catch up: %v", winner.Name, equal.Name, err)
		return winner
	}

	return equal
}
