package mariadb

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
)

// checkLimit fails if promoting next would be one automatic failover too many. next must have
// applied its relay log, which may hold a count that the agent had not seen when it decided.
func (c *Cluster) checkLimit(next *server) error {
	if !c.automatic || next.Name == c.servers.latest().Name {
		return nil
	}
	limit := c.config.FailoverLimit
	return limit.Check(len(next.Record.RecentFailovers(limit.Period)))
}

// countFailover adds an automatic failover to the note on the new primary p.
func (c *Cluster) countFailover(ctx context.Context, p *server, move Move) error {
	if !c.automatic || move.From == move.To {
		return nil
	}

	if err := p.refresh(ctx); err != nil {
		return err
	}
	if !p.canCommit() {
		return errors.New("no replica acknowledges its commits")
	}

	entry := topology.PastFailover{At: time.Now().UnixMilli(), Heartbeat: p.Record.Heartbeat.Milliseconds()}
	recent := p.Record.RecentFailovers(c.config.FailoverLimit.Period)

	return c.writeNote(ctx, p, topology.FailoversNote, append(recent, entry))
}

// A storedFailover is the value of a key that counts an automatic failover in the store.
type storedFailover struct {
	primary   string
	heartbeat time.Duration // at its promotion
}

const storedFailoverFormat = "%s %d"

func (f storedFailover) encode() []byte {
	return fmt.Appendf(nil, storedFailoverFormat, f.primary, f.heartbeat.Milliseconds())
}

// hasPassed reports whether the heartbeat has advanced by a whole period since a storedFailover. The key's lease alone can
// last much longer, because etcd starts all leases anew when it elects a leader. Before 0.5.0, a value has no heartbeat.
func hasPassed(period time.Duration, value []byte, heartbeat time.Duration) bool {
	var primary string
	var milliseconds int64
	if _, err := fmt.Sscanf(string(value), storedFailoverFormat, &primary, &milliseconds); err != nil || milliseconds == 0 {
		return false
	}

	return heartbeat.Milliseconds()-milliseconds >= period.Milliseconds()
}
