package mariadbcmd

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/net/control"
)

// switchoverTarget checks or picks the new primary, avoiding servers that the directors would not use. It learns those
// from this machine's agent. The command works without an agent, and then accepts any server.
func (m *mariadbCommands) switchoverTarget(ctx context.Context, c *mariadb.Cluster, to string) (string, error) {
	unused := m.unused(ctx)
	if len(unused) == 0 || to != "" && unused.Check(to) == nil {
		return to, ctx.Err()
	}

	to, err := unused.Target(new(c.Status(ctx)), to)
	if err != nil {
		return "", fmt.Errorf("%w; --force switches over anyway", err)
	}

	return to, nil
}

// unused asks this machine's agent which servers a director would send no writes to. Without an agent, there are none.
func (m *mariadbCommands) unused(ctx context.Context) wire.Unused {
	asking, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()

	var unused wire.Unused
	client, err := local.Agent()
	if err == nil {
		err = client.Call(asking, "GET /v1/unused", control.None{}, &unused)
	}
	if err != nil && !errors.Is(err, local.ErrNoAgent) && ctx.Err() == nil {
		fmt.Fprintln(m.env.Stderr, "warning: the agent did not say which servers the directors will use")
	}

	return unused
}
