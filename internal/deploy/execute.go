package deploy

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/recipe"
	"github.com/drover-lvs/drover/internal/deploy/survey"
)

// Drifts reports whether the machines differ from the site's file, or from each other.
func (r *Run) Drifts() bool {
	return len(r.Needed.Changes()) > 0 ||
		slices.ContainsFunc(r.Findings, func(f survey.Finding) bool { return f.Check == survey.Drift })
}

// Apply carries out the plan, and then the proof. If nothing is needed, it changes nothing on the
// machines. The error may be a *plan.UndoError.
func (r *Run) Apply(ctx context.Context) (err error) {
	if r.applies || len(r.work) > 0 {
		if err := r.dropStaleJournals(ctx); err != nil {
			return err
		}
	}

	switch {
	case !r.applies:
		err = r.operate(ctx)
	case len(r.Needed.Changes()) == 0 && r.recorded():
		err = cmp.Or(r.engine.Commit(ctx), r.storeFile(ctx), r.engine.Run(ctx, r.pages))
	case r.applied() == nil:
		err = r.setUp(ctx)
	default:
		err = r.change(ctx)
	}

	if err != nil {
		return err
	}

	return cmp.Or(r.engine.Run(ctx, r.last), r.missed)
}

// setUp runs all tasks, not only the tasks in Needed: a task may need to run again after another has.
func (r *Run) setUp(ctx context.Context) error {
	if r.fetch != nil {
		if err := r.fetchData(ctx); err != nil {
			return err
		}
	}

	if err := r.record(ctx, "pending"); err != nil {
		return err
	}

	if err := r.engine.Run(ctx, r.work); err != nil {
		return err
	}

	if err := r.record(ctx, "applied"); err != nil {
		return err
	}

	return r.engine.Run(ctx, r.pages)
}

// change keeps its changes only if the site serves with them.
func (r *Run) change(ctx context.Context) error {
	if r.machinesChange() { // a killed run's journal has files that list the former ones
		if err := r.engine.Commit(ctx); err != nil {
			return err
		}
	}

	if err := r.record(ctx, "pending"); err != nil {
		return err
	}

	err := r.engine.Try(ctx, slices.Concat(r.work, r.pages))
	undo, ok := errors.AsType[*plan.UndoError](err)
	if ok && undo.Failed == nil && recipe.SameMachines(r.Site, r.Facts) {
		undo.Failed = r.everywhere(ctx, "forget the failed run", "rm -f "+plan.State+"/pending.json")
	}
	if err != nil {
		return err
	}

	return r.record(ctx, "applied")
}

// machinesChange reports whether this run has other machines than the one before, whether that has ended or not.
func (r *Run) machinesChange() bool {
	return len(r.leaving) > 0 || len(r.before.Machines) != len(r.Site.Machines) ||
		slices.ContainsFunc(r.contacts, func(c *contact) bool { return c.facts.MovedFrom.IsValid() })
}

func (r *Run) operate(ctx context.Context) error {
	if len(r.work) == 0 { // so a killed run's journal stays
		return nil
	}

	if err := r.engine.Try(ctx, r.work); err != nil {
		return err
	}

	// An interrupt must not make this run look unfinished, or its repetition would roll back once more.
	ctx, stop := context.WithTimeout(context.WithoutCancel(ctx), time.Minute)
	defer stop()

	err := r.engine.Commit(ctx)
	if err != nil { // Ctrl-C also ends ssh
		err = r.engine.Commit(ctx)
	}
	if err != nil || !r.storesFile {
		return err
	}

	return r.storeFile(ctx)
}

func (r *Run) everywhere(ctx context.Context, title, script string) error {
	return plan.Each(r.contacts, func(_ int, c *contact) error {
		if err := c.host.Run(ctx, script, nil, nil); err != nil {
			return &plan.TaskError{Machine: c.Name, Title: title, Err: err}
		}
		return nil
	})
}
