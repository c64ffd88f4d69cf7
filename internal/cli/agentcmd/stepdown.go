package agentcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/net/control"
)

// handOverTrees has the agent move the origin of its trees with "failover auto" to another server.
func handOverTrees(ctx context.Context) (outcomes []filesync.Outcome, err error) {
	client, err := local.Agent()
	if err != nil {
		return nil, err
	}

	var s filesync.Status
	err = client.Do(ctx, "GET", "/v1/files", nil, &s)
	if slices.ContainsFunc(s.Trees, func(t filesync.TreeStatus) bool { return t.Failover && t.Origin == s.Name }) {
		err = client.Call(ctx, "POST /v1/files/step-down", control.None{}, &outcomes)
	}

	return outcomes, err
}

// reportHandOver runs handOverTrees, and prints what it did. A tree that stays is a warning: the drain must go on.
func reportHandOver(ctx context.Context, env *ui.Env) {
	outcomes, _ := handOverTrees(ctx) // it fails without an agent, or without file sync
	for _, o := range outcomes {
		if o.Error != "" {
			warnIfFailed(env, fmt.Errorf("the origin of %s stays %s: %s", o.Tree, o.Server, o.Error))
		} else {
			fmt.Fprintf(env.Stdout, "%s: the origin has moved to %s\n", o.Tree, o.Server)
		}
	}
}

// stepDown asks this machine's agent to move the database's primary away. An agent without a
// mariadb block does nothing.
func stepDown(ctx context.Context) (move mariadb.Move, err error) {
	client, err := local.Agent()
	if err == nil {
		err = client.Call(ctx, "POST /v1/mariadb/step-down", control.None{}, &move)
	}

	if e, ok := errors.AsType[*control.Error](err); ok && e.Status == http.StatusNotFound {
		return move, nil
	}

	return move, err
}
