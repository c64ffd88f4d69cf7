package filesync

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// An Outcome is one server's result of a drover files command for one tree: an error, local changes or differing files.
type Outcome struct {
	Tree        string               `json:"tree"`
	Server      string               `json:"server"`
	Error       string               `json:"error,omitempty"`
	Drift       int                  `json:"drift,omitempty"`       // after a sync: names that were changed there
	Differences []replica.Difference `json:"differences,omitempty"` // after a comparison
}

func (l *link) outcome(err error) Outcome {
	o := Outcome{Tree: l.tree.Name, Server: l.Name}
	if err != nil {
		o.Error = err.Error()
	}
	return o
}

func firstError(outcomes []Outcome) error {
	if i := slices.IndexFunc(outcomes, func(o Outcome) bool { return o.Error != "" }); i >= 0 {
		return fmt.Errorf("%s: %s", outcomes[i].Server, outcomes[i].Error)
	}
	return nil
}

// poll waits until done returns true.
func (t *tree) poll(ctx context.Context, done func() bool) error {
	for !done() {
		select {
		case <-time.After(10 * time.Millisecond):
		case <-ctx.Done():
			return ctx.Err()
		case <-t.ctx.Done():
			return errors.New("the agent is stopping or reloading")
		}
	}

	return nil
}

// relay copies the progress report r of another job to meter, with prefix before the step's name.
func relay(meter *progress.Meter, prefix string, r progress.Report) {
	if r.Step == "" {
		return
	}

	if step := prefix + ": " + r.Step; meter.Report().Step != step {
		meter.Begin(step, r.Total, r.Unit)
	}

	meter.Set(r.Done, r.Total)
}

// sync scans the tree, and waits until each of the given peers (links) has been sent all changes,
// or the attempt has failed. It returns an Outcome for each peer.
func (t *tree) sync(ctx context.Context, links []*link, meter *progress.Meter) ([]Outcome, error) {
	scanned := make(chan error, 1)
	go func() { scanned <- t.replica.Scan() }()

	scanEnded := func() bool {
		relay(meter, t.self, t.replica.Status().Scan)
		return len(scanned) > 0
	}
	if err := t.poll(ctx, scanEnded); err != nil {
		return nil, err
	}

	if err := <-scanned; err != nil {
		return nil, err
	}

	var passes []func() (bool, error)
	for _, l := range links {
		passes = append(passes, l.pass())
	}

	outcomes := make([]Outcome, len(links))
	for i, l := range links {
		err := t.poll(ctx, func() bool {
			done, err := passes[i]()
			s := l.status()
			relay(meter, l.Name, s.Progress)
			outcomes[i] = l.outcome(err)
			outcomes[i].Drift = s.Copy.Drift
			return done
		})
		if err != nil {
			return nil, err
		}
	}

	return outcomes, nil
}

// syncAll implements drover files sync.
func (t *tree) syncAll(ctx context.Context, _ Order, meter *progress.Meter) (any, error) {
	outcomes, err := t.sync(ctx, t.links, meter)
	switch s := t.replica.Status(); {
	case !t.sends(s.Claim):
		return nil, t.replica.NotOrigin()
	case err == nil && s.Paused != "":
		return nil, errors.New(s.Paused)
	case err == nil && len(s.Warnings) > 0:
		outcomes = append(outcomes, Outcome{Tree: t.Name, Server: t.self, Error: s.Warnings[0]})
	}

	return outcomes, err
}

// Healed says what drover files heal did.
type Healed struct {
	Healed int `json:"healed"` // names
	Left   int `json:"left"`   // names that no server has sent yet; the agent keeps asking
}

// healTimeout is how long heal waits without progress before it returns.
const healTimeout = 15 * time.Second

func (t *tree) heal(ctx context.Context, _ Order, meter *progress.Meter) (any, error) {
	total, err := t.replica.Heal()
	if err != nil {
		return nil, err
	}

	meter.Begin("healing", int64(total), "files")

	left := total
	moved := time.Now()
	err = t.poll(ctx, func() bool {
		if now := t.replica.Status().Drift; now < left {
			left = now
			moved = time.Now()
		}
		meter.Set(int64(total-left), int64(total))
		return left == 0 || time.Since(moved) > healTimeout
	})

	return Healed{total - left, left}, err
}
