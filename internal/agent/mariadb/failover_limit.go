package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"
)

// A pastFailover is an entry of the note that counts automatic failovers. etcd counts them too, but a voter can delete
// that count.
type pastFailover struct {
	At        int64 `json:"at"`        // Unix time in milliseconds
	Heartbeat int64 `json:"heartbeat"` // in milliseconds
}

// recentFailovers returns the automatic failovers within the period. Either of two clocks ends it: the heartbeat stands
// still without a primary, and the time of day may have been wrong.
func (r *record) recentFailovers(period time.Duration) (recent []pastFailover) {
	r.notes.get(failoversNote, &recent)
	return slices.DeleteFunc(recent, func(f pastFailover) bool {
		return max(time.Now().UnixMilli()-f.At, r.heartbeat.Milliseconds()-f.Heartbeat) >= period.Milliseconds()
	})
}

// check returns an error if the limit allows no failover after so many recent ones.
func (l Limit) check(recent int) error {
	if recent < l.Count {
		return nil
	}
	return fmt.Errorf("failover_limit %s is reached", l)
}

// checkLimit fails if promoting next would be one automatic failover too many. next must have applied its relay log, which
// may hold a count that the agent had not seen when it decided.
func (c *Cluster) checkLimit(next *server) error {
	if !c.automatic || next.Name == c.servers.latest().name {
		return nil
	}
	limit := c.config.FailoverLimit
	return limit.check(len(next.record.recentFailovers(limit.Period)))
}

// countFailover adds an automatic move to the note on the new primary p. It comes before p's first term, so each replica
// that may replace p has the note.
func (c *Cluster) countFailover(ctx context.Context, p *server, move Move) error {
	if !c.automatic || move.From == move.To {
		return nil
	}
	if err := p.look(ctx); err != nil {
		return err
	}
	if !p.canCommit() {
		return errors.New("no replica acknowledges its commits")
	}
	this := pastFailover{time.Now().UnixMilli(), p.record.heartbeat.Milliseconds()}
	return c.writeNote(ctx, p, failoversNote, append(p.record.recentFailovers(c.config.FailoverLimit.Period), this))
}
