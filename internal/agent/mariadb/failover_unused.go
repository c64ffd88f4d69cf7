package mariadb

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/decide"
)

// preferUsed moves the best candidate that has no risks, and that the directors would send writes to, to the front.
func (c *Cluster) preferUsed(list []decide.Candidate) []decide.Candidate {
	i := slices.IndexFunc(list, func(n decide.Candidate) bool {
		return len(n.Risks) == 0 && c.Unused.Check(n.Name) == nil
	})
	if i < 0 {
		return list
	}

	return slices.Concat(list[i:i+1], list[:i], list[i+1:])
}

// switchToUsed moves the primary once more if a director would send no writes to the winner of a failover.
// Such a server wins if only it has all commits. If no replica is better, or the operator has named the
// winner, the move gets a warning.
func (c *Cluster) switchToUsed(ctx context.Context, e Election, move Move, begin time.Time) (Move, error) {
	move.Warning = c.Unused.Explain(move.To)
	if move.Warning == "" {
		return move, nil
	}

	c.servers.usable().refresh(ctx)
	p := c.servers.writer()
	if p == nil || operatorOf(e).To != "" {
		return move, nil
	}

	// The primary is read last, or a replica could seem to be ahead of it.
	_ = p.refresh(ctx)

	next, _ := c.servers.bestSuccessor(p, c.Unused)
	if next == nil {
		return move, nil
	}

	second, err := c.Switchover(ctx, next.Name, stepDownCatchUp)
	if err != nil {
		// The failover still stands if the switchover has left the winner writable.
		c.probe(ctx, p)
		if p.Writable {
			return move, nil
		}
		return Move{}, fmt.Errorf("switch over from %s to %s: %w", p.Name, next.Name, err)
	}

	// The caller sees both steps as one move.
	second.From = move.From
	second.Risks = move.Risks
	second.Seconds = time.Since(begin).Seconds()

	return second, nil
}
