package filesync

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/net/control"
)

// stepDownTimeout leaves time for a drain before systemd gives up on a shutdown.
const stepDownTimeout = 15 * time.Second

// stepDown hands over each tree with "failover auto" of which this server is the origin. For each,
// it returns the new origin or the error.
func (p *part) stepDown(ctx context.Context, _ control.None) ([]Outcome, error) {
	ctx, cancel := context.WithTimeout(ctx, stepDownTimeout)
	defer cancel()

	outcomes := []Outcome{}
	_, trees, _ := p.running()
	for _, t := range trees {
		if t.keeper == nil || !t.keeper.Active() || t.claim().Origin != t.self {
			continue
		}

		err := t.stepDown(ctx)
		o := Outcome{Tree: t.Name, Server: t.claim().Origin}
		if err != nil {
			o.Error = err.Error()
			t.emit("WAITING", slog.LevelWarn, "the origin stays %s: %v", t.self, err)
		} else {
			control.Did(ctx, "moved the origin of %s to %s", t.Name, o.Server)
		}

		outcomes = append(outcomes, o)
	}

	return outcomes, nil
}

// Leave hands the trees over before this machine leaves its cluster.
func (p *part) Leave(ctx context.Context) error {
	outcomes, _ := p.stepDown(ctx, control.None{})
	for _, o := range outcomes {
		if o.Error != "" {
			return fmt.Errorf("the origin of %s stays %s: %s; run drover files move-origin", o.Tree, o.Server, o.Error)
		}
	}

	return nil
}

// stepDown makes the first server that has all records the origin. Unlike handOver, it does not read every file again,
// which could outlast the shutdown.
func (t *tree) stepDown(ctx context.Context) error {
	if t.keeper.Paused() {
		return errors.New("the cluster is paused")
	}

	links := slices.DeleteFunc(slices.Clone(t.links), func(l *link) bool { return l.status().State == Away })
	var first error
	for _, l := range links {
		err := replica.ErrBusy
		for try := 0; try < 3 && errors.Is(err, replica.ErrBusy); try++ {
			err = t.passTo(ctx, l)
		}
		if err == nil {
			_, _ = t.sync(ctx, links, nil) // to tell them; if that fails, they take over as if we had died
			return nil
		}

		first = cmp.Or(first, err)
	}

	return cmp.Or(first, errors.New("no other server can be reached"))
}

func (t *tree) passTo(ctx context.Context, l *link) error {
	generation := t.replica.Generation()
	outcomes, err := t.sync(ctx, []*link{l}, nil)
	if err := cmp.Or(err, firstError(outcomes)); err != nil {
		return err
	}

	if unfit := t.replica.Unfit(l.Name, l.status().Copy); unfit != "" {
		return errors.New(unfit)
	}

	return t.replica.HandOver(l.Name, generation)
}
