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

// switchToUsed follows a failover whose winner would get no writes from a director, as when only
// that server had all commits. It switches over to a replica that would. If there is none, or the
// operator has named the winner, it adds a warning.
func (c *Cluster) switchToUsed(ctx context.Context, e Election, move Move, begin time.Time) (Move, error) {
	move.Warning = c.Unused.Explain(move.To)
	if move.Warning == "" {
		return move, nil
	}

	c.servers.usable().refresh(ctx)

	p := c.servers.writer()
	if o, _ := e.(Operator); o.To != "" || p == nil {
		return move, nil
	}

	_ = p.refresh(ctx) // last, or a replica could seem to be ahead of it

	next, _ := c.servers.bestSuccessor(p, c.Unused)
	if next == nil {
		return move, nil
	}

	second, err := c.Switchover(ctx, next.Name, stepDownCatchUp)
	if err == nil {
		second.From = move.From
		second.Risks = move.Risks
		second.Seconds = time.Since(begin).Seconds()
		return second, nil
	}

	c.probe(ctx, p)
	if !p.Writable {
		return Move{}, fmt.Errorf("switch over from %s to %s: %w", p.Name, next.Name, err)
	}

	return move, nil
}
