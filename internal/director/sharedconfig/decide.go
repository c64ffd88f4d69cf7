package sharedconfig

import (
	"context"
	"errors"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Confirm is Editor.Confirm. It confirms a shared change on all directors, which needs a quorum.
func (p *Part) Confirm(ctx context.Context, by control.Caller, version int) (*configfile.ConfigState, error) {
	w, v, err := p.onTrial(ctx, version)
	switch {
	case err != nil:
		return nil, err
	case w == nil:
		return p.editor.Confirm(version)
	}

	err = w.decide(ctx, v, func(r *record) error {
		if r.Applying {
			return control.Conflict("the change is still being applied: try again in a moment")
		}
		r.Previous = nil
		r.log(w.id, w.origin(by), "confirmConfig", "confirmed the shared configuration")
		return nil
	})
	if errors.Is(err, store.ErrUnavailable) && !errors.Is(err, errInDoubt) {
		return nil, control.Conflict("the cluster has no quorum, so the change can't be confirmed: each director rolls it back when its time is up")
	}
	if err != nil {
		return nil, explain(err)
	}

	return p.result(w)
}

// Rollback is Editor.Rollback. It rolls a shared change back on all directors. Without a quorum this director goes back
// at once, and the others when they hear of it or their time is up.
func (p *Part) Rollback(ctx context.Context, by control.Caller, version int) (*configfile.ConfigState, error) {
	w, v, err := p.onTrial(ctx, version)
	if err != nil {
		return nil, err
	}
	if w == nil || v.offline {
		return p.editor.Rollback(ctx, by, version)
	}

	err = w.decide(ctx, v, func(r *record) error {
		r.rollBack(w.id, w.origin(by))
		return nil
	})
	switch {
	case errors.Is(err, store.ErrUnavailable):
		return p.editor.Rollback(ctx, by, version)
	case err != nil:
		return nil, explain(err)
	}

	return p.result(w)
}

// onTrial returns the worker if version is a shared change that waits for confirmation, and otherwise nil.
func (p *Part) onTrial(ctx context.Context, version int) (*worker, *view, error) {
	w, v, err := p.sharing(ctx)
	if w == nil || !v.unconfirmed() {
		return nil, nil, err
	}

	file, err := p.editor.File()
	if err != nil || file.Trial == nil || file.Trial.Version != version || !w.file.tries(v.Current.ID) {
		return nil, nil, err
	}

	return w, v, nil
}

func (w *worker) decide(ctx context.Context, v *view, decision func(*record) error) error {
	ctx = context.WithoutCancel(ctx)
	err := w.amend(ctx, func(r *record) error {
		if r.Current.ID != v.Current.ID || !r.unconfirmed() {
			return errOvertaken
		}
		return decision(r)
	})
	if err == nil {
		w.awaitDirectors(ctx)
	}

	return err
}

// tries reports whether the file's unconfirmed change is this revision.
func (f *follower) tries(revision string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.progress.Stage == trial && f.progress.Now.ID == revision
}
