package agentcmd

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/offer"
	"github.com/drover-lvs/drover/internal/cli/local"
	"github.com/drover-lvs/drover/internal/cli/ui"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/control"
)

// awayTimeout bounds the wait for the cluster, so that a lost quorum does not hold up a shutdown.
const awayTimeout = 3 * time.Second

// markAway reports to the directors' discover blocks that this server is away (PUT) or back
// (DELETE). Without an offer, nothing happens.
func markAway(ctx context.Context, method string) error {
	client, err := local.Agent()
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, awayTimeout)
	defer cancel()

	var s daemon.Snapshot
	err = client.Do(ctx, "GET", "/v1/status", nil, &s)
	if !slices.ContainsFunc(s.Parts, func(p daemon.PartStatus) bool { return p.Name == "offer" && p.State != "off" }) {
		return err
	}

	if err := client.Call(ctx, method+" /v1/offer/away", control.None{}, &offer.Status{}); err != nil {
		return fmt.Errorf("the directors' lists don't show it yet: %w", err)
	}

	return nil
}

// warnIfFailed prints the error of a step that must not stop a drain.
func warnIfFailed(env *ui.Env, err error) {
	if err != nil {
		fmt.Fprintf(env.Stderr, "warning: %v\n", err)
	}
}
