package configfile

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/atomicfile"
)

// Apply checks text, writes it to the configuration file and reloads the director. base is the
// version that the caller edited, and must still be the newest. within is the time allowed to
// confirm the change before it is rolled back; 0 means that it needs no confirmation.
func (e *Editor) Apply(ctx context.Context, by control.Caller, text string, base int, within time.Duration) (*ConfigState, error) {
	e.mu.Lock()
	defer e.mu.Unlock()

	h, old, err := e.currentHistory()
	if err != nil {
		return nil, err
	}

	c, err := e.admit(h, old, text, by.Role, base)
	if err != nil {
		return nil, err
	}

	return e.install(ctx, h, &Adoption{Text: c.text, Over: old, By: by, Within: within}, c.secret)
}

// admit checks a caller's edit of the version base. It returns the refusal as an error.
func (e *Editor) admit(h *history, old, text string, role control.Role, base int) (*Candidate, error) {
	switch {
	case base != h.newest():
		return nil, control.Conflict("the file is at version %d, not %d: fetch it again and repeat your change", h.newest(), base).At("version")
	case h.Trial != nil:
		return nil, control.Conflict("version %d is not confirmed yet: confirm it or roll it back first",
			h.Trial.Version)
	}

	c, err := e.check(h, old, text, role)
	if err == nil && c.Refusal != nil {
		return nil, c.Refusal
	}

	return c, err
}

// install adds a checked text to the history, and puts it in force. It ends an earlier trial.
func (e *Editor) install(ctx context.Context, h *history, a *Adoption, secret variables) (*ConfigState, error) {
	before := *h
	running := e.Loader.inForce()
	h.Trial = nil
	if a.Within > 0 {
		e.noTrial = false
		h.Trial = &Trial{Version: h.newest() + 1, Back: h.find(running), Until: time.Now().Add(a.Within)}
	}

	if a.Text != a.Over || a.Over != running || a.Within > 0 { // applying the same text twice adds no version
		how := "applied"
		if a.Back {
			how = "rolled back"
		}

		if err := h.add(a.Text, how, a.By, secret); err != nil {
			return nil, err
		}

		h.Versions[len(h.Versions)-1].Director = a.Director
	}

	// The trial is on the disk before the text is, so that a director that dies in between never keeps it unconfirmed.
	if err := h.writeIndex(); err != nil {
		return nil, err
	}

	if err := e.swap(ctx, a.By, a.Over, a.Text); err != nil {
		return nil, errors.Join(err, before.writeIndex())
	}

	_ = h.save() // it only drops old versions, and the next change tries again
	return e.state(h), nil
}

// swap writes text to the configuration file and reloads its readers. If one refuses, it writes old
// back. The director is last, so that it never has to undo a change to the data path.
func (e *Editor) swap(ctx context.Context, by control.Caller, old, text string) error {
	if err := atomicfile.Update(e.Loader.File, []byte(text)); err != nil {
		return fmt.Errorf("can't write %s: %w", e.Loader.File, err)
	}

	ctx = context.WithoutCancel(ctx) // the new configuration may well cut the caller off
	var err error
	if e.ReloadOthers != nil {
		err = e.ReloadOthers(ctx, by)
	}
	if err == nil {
		err = e.Reload(ctx, by)
	}
	if err != nil {
		err = errors.Join(err, atomicfile.Update(e.Loader.File, []byte(old)))
		e.restoreOthers(by)
	}

	return err
}

// restoreOthers reloads the other readers after the file was restored. A refusal stops no rollback:
// the reader's own verdict shows it.
func (e *Editor) restoreOthers(by control.Caller) {
	if e.ReloadOthers == nil {
		return
	}
	if err := e.ReloadOthers(context.Background(), by); err != nil {
		e.Loader.Log.Error("can't roll back another reader of the configuration", "error", err)
	}
}

// Confirm makes the unconfirmed version permanent, which cancels its automatic rollback.
func (e *Editor) Confirm(version int) (*ConfigState, error) {
	return e.decide(version, func(h *history) error {
		h.Trial = nil
		return h.save()
	})
}

// Rollback undoes the unconfirmed version at once, without waiting for its deadline.
func (e *Editor) Rollback(ctx context.Context, by control.Caller, version int) (*ConfigState, error) {
	return e.decide(version, func(h *history) error {
		return e.rollBack(h, by, func() error { return e.Reload(context.WithoutCancel(ctx), by) })
	})
}

func (e *Editor) decide(version int, do func(*history) error) (*ConfigState, error) {
	e.mu.Lock()
	defer e.mu.Unlock()

	h, _, err := e.currentHistory()
	switch {
	case err != nil:
		return nil, err
	case h.Trial == nil:
		return nil, control.Conflict(`no change waits for confirmation: "drover config history" shows what happened`)
	case h.Trial.Version != version:
		return nil, control.Conflict("version %d waits for confirmation, not %d", h.Trial.Version, version).At("version")
	}

	if err := do(h); err != nil {
		return nil, err
	}

	return e.state(h), nil
}
