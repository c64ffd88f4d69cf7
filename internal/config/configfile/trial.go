package configfile

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Recover rolls back a change that the previous director process left unconfirmed, even before its deadline, because
// the change may have crashed that process. Call it before Loader.Begin, and only if no other director runs.
func (e *Editor) Recover() {
	e.mu.Lock()
	defer e.mu.Unlock()

	if h, err := openHistory(e.Folder); err == nil && h.Trial != nil { // Run reports a broken history
		e.recovered = e.expire(h, "the director restarted before it was confirmed", func() error { return nil })
	}
}

// Run rolls back unconfirmed changes at their deadline, and adds reloaded files to the history, until ctx ends.
func (e *Editor) Run(ctx context.Context) {
	var noted string
	var reported control.Change
	for {
		if c := e.rollBackIfDue(ctx); c != nil && (c.What != reported.What || c.Error != reported.Error) {
			e.Record(*c)
			reported = *c
		}

		if running := e.Loader.inForce(); running != noted {
			noted = running
			if _, err := e.History(); err != nil {
				e.Loader.Log.Warn("can't add the configuration to its history", "error", err)
			}
		}

		if sleep.ToTick(ctx, sleep.SlowUnless(e.mayHaveTrial(), time.Second)) != nil {
			return
		}
	}
}

func (e *Editor) mayHaveTrial() bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	return !e.noTrial
}

// rollBackIfDue rolls back the unconfirmed change if its deadline has passed; the next call retries a failed
// rollback. It returns a description of the rollback, for the caller to pass to Editor.Record, or
// nil. If Recover rolled a change back at startup, the first call only returns that rollback.
func (e *Editor) rollBackIfDue(ctx context.Context) *control.Change {
	e.mu.Lock()
	defer e.mu.Unlock()

	if c := e.recovered; c != nil {
		e.recovered = nil
		return c
	}

	if e.noTrial {
		return nil
	}

	h, err := openHistory(e.Folder)
	e.noTrial = err == nil && h.Trial == nil
	if err != nil || h.Trial == nil || time.Now().Before(h.Trial.Until) {
		return nil
	}

	const why = "not confirmed in time"
	return e.expire(h, why, func() error { return e.Reload(ctx, itself(why)) })
}

func itself(why string) control.Caller {
	return control.Caller{Name: "drover", Role: control.Root, Reason: why}
}

func (e *Editor) expire(h *history, why string, reload func() error) *control.Change {
	c := &control.Change{
		Caller:    itself(why),
		Operation: "rollbackConfig",
		What:      fmt.Sprintf("rolled back version %d of the configuration", h.Trial.Version),
	}

	if err := e.rollBack(h, c.Caller, reload); err != nil {
		c.Error = err.Error()
	}

	return c
}

// rollBack restores the version that was running before the unconfirmed change. It is safe to repeat after a failure at
// any step.
func (e *Editor) rollBack(h *history, by control.Caller, reload func() error) error {
	good, version, err := h.read(h.Trial.Back)
	if err != nil {
		return err
	}

	text, err := e.fileText()
	if err != nil {
		return err
	}

	if tried, _, _ := h.read(h.Trial.Version); text != tried && text != good { // root has edited the file meanwhile
		if e.Loader.inForce() != tried {
			h.Trial = nil
			return errors.Join(fmt.Errorf("%s was edited and loaded since, so it stays as it is", e.Loader.File), h.save())
		}

		if _, err := e.update(h); err != nil { // the edit is not in force, and survives in the history
			return err
		}
	}

	if text != good || e.Loader.inForce() != good {
		if err := atomicfile.Update(e.Loader.File, []byte(good)); err != nil {
			return err
		}
		if err := e.Loader.trusting(good, reload); err != nil {
			return err
		}
	}

	e.restoreOthers(by)
	h.Trial = nil

	if err := h.add(good, "rolled back", by, version.Secret); err != nil {
		return err
	}

	return h.save()
}
