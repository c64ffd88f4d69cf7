package mariadb

import (
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/wire"
)

// A Preflight describes the conditions for a switchover: the lag, the replicas that would follow, and the longest
// running statement.
type Preflight = wire.SwitchoverPreflight

// Preflight checks a switchover from this server to the server named to. It takes no lock and changes nothing.
func (c *Cluster) Preflight(ctx context.Context, to string) (*Preflight, error) {
	if _, err := c.servers.named(to); err != nil {
		return nil, err
	}

	c.probeAll(ctx)

	old := c.self
	switch err := c.needSelf(); {
	case err != nil:
		return nil, err
	case old != c.servers.primary():
		return nil, fmt.Errorf("%s is not the primary: see drover mariadb status", old.Name)
	case old.Name == to:
		return nil, fmt.Errorf("%s is the primary already", to)
	}

	if err := old.refresh(ctx); err != nil { // or a replica could seem to be ahead of it
		return nil, err
	}

	next, err := c.servers.successor(old, to)
	if err != nil {
		return nil, err
	}

	r, err := old.One(ctx, `SELECT IFNULL(MAX(IF(command='Sleep', 0, time)), 0) longest,
		IS_FREE_LOCK('drover_restore') free FROM `+clients)
	if err != nil {
		return nil, fmt.Errorf("%s: %s", old.Name, session.Brief(err))
	}
	if r["free"] != "1" {
		return nil, errors.New("a restore is writing to the primary: wait until it ends")
	}

	replicas := c.servers.usable().without(next).where(func(s *server) bool {
		return s == old || s.Follows(old.Address) && !s.Errant() && !s.Stranded() && !s.Writable
	})
	return &Preflight{
		Behind:   next.Applied.Behind(old.Applied),
		Replicas: replicas.names(),
		Left:     c.servers.without(next).without(replicas...).names(),
		Longest:  r.Uint("longest"),
	}, nil
}
