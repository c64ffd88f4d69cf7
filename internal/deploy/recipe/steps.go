package recipe

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/deploy/plan"
)

// vrrpInstance is the name of the vrrp_instance in the directors' file.
const vrrpInstance = "site"

// inOrder returns the code that runs the steps until one fails.
func inOrder(steps ...plan.Func) plan.Func {
	return func(ctx context.Context, m plan.Remote) error {
		for _, step := range steps {
			if err := step(ctx, m); err != nil {
				return err
			}
		}

		return nil
	}
}

// check returns a step that runs a script which changes nothing.
func check(script string) plan.Func {
	return func(ctx context.Context, m plan.Remote) error { return m.Show(ctx, script) }
}

// change returns a step that runs a script which changes the machine.
func change(script string) plan.Func {
	return func(ctx context.Context, m plan.Remote) error {
		_, err := m.Change(ctx, "exec >&2\n"+script) // so its output shows only after a failure, and has no limit
		return err
	}
}

// succeeds returns a task's Skip for a test that also fails where Drover is not set up yet. The task then runs, and
// reports what is wrong.
func succeeds(test plan.Func) func(context.Context, plan.Remote) (bool, error) {
	return func(ctx context.Context, m plan.Remote) (bool, error) { return test(ctx, m) == nil, nil }
}

// isStopped reports whether systemd says that the unit does not run, and is not about to.
func isStopped(ctx context.Context, m plan.Remote, unit string) bool {
	state, err := m.Output(ctx, "systemctl show --property ActiveState --value "+unit)
	return err == nil && slices.Contains([]string{"inactive", "failed"}, strings.TrimSpace(state))
}

// agentPart returns the status of one part of the machine's agent. It is zero if the part is off.
func agentPart[T any](ctx context.Context, m plan.Remote, name string) (T, error) {
	type snapshot struct {
		Parts []struct {
			Name   string
			Status json.RawMessage
		}
	}

	var result T

	s, err := plan.Fetch[snapshot](ctx, m, "drover agent status")
	for _, part := range s.Parts {
		if part.Name == name && part.Status != nil {
			err = json.Unmarshal(part.Status, &result)
		}
	}

	return result, err
}

func clusterStatus(ctx context.Context, m plan.Remote) (status.Cluster, error) {
	return plan.Fetch[status.Cluster](ctx, m, "drover cluster status")
}

// allUp fails unless the cluster has a quorum, and each of its machines is up. Other warnings hold nothing up.
func allUp(ctx context.Context, m plan.Remote) error {
	c, err := clusterStatus(ctx, m)
	if err != nil {
		return err
	}
	if !c.Quorum {
		return errors.New("the cluster has no quorum: see drover cluster status")
	}

	for _, member := range c.Members {
		if !member.Present || member.Vote == status.VoteSilent {
			return fmt.Errorf("%s is away: see drover cluster status", member.Name)
		}
	}

	return nil
}

// vrrpState returns the state of the site's VRRP instance on a director, or "" if its file has none.
func vrrpState(ctx context.Context, m plan.Remote) (string, error) {
	routers, err := plan.Fetch[[]status.RouterStatus](ctx, m, "drover vrrp")
	for _, router := range routers {
		if router.Name == vrrpInstance {
			return router.State, nil
		}
	}

	return "", err
}

// runsVRRP fails unless the director holds the VIPs, or could take them.
func runsVRRP(ctx context.Context, m plan.Remote) error {
	state, err := vrrpState(ctx, m)
	if err != nil {
		return err
	}

	if state != status.StateMaster && state != status.StateBackup {
		return errors.New("the director is neither MASTER nor BACKUP: see drover vrrp")
	}

	return nil
}

// originOf returns the name of a tree's origin, as the machine knows it.
func originOf(ctx context.Context, m plan.Remote, tree string) (string, error) {
	s, err := plan.Fetch[wire.FilesStatus](ctx, m, "drover files status "+quote(tree))
	if err != nil {
		return "", err
	}
	if len(s.Trees) == 0 {
		return "", fmt.Errorf("%s has no tree %s", m.Name, tree)
	}

	return s.Trees[0].Origin, nil
}
