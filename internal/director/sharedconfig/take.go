package sharedconfig

import (
	"context"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A ShareReason explains a request in the audit trail.
type ShareReason struct {
	Reason string `json:"reason,omitempty"`
}

// take replaces this director's file with the shared text. A director that shares already needs no quorum for that.
func (p *Part) take(ctx context.Context, _ ShareReason) (*SharedConfig, error) {
	w, v, err := p.joined(ctx)
	switch {
	case err != nil:
		return nil, err
	case v.Previous != nil:
		return nil, control.Conflict("a change from %s is not final yet: try again when it is", v.Current.Director)
	case !v.Current.has(w.id):
		if err := w.succeed(ctx); err != nil {
			return nil, err
		}
		v, _ = w.look()
	}

	if err := w.file.take(ctx, v.record, w.origin(control.CallerOf(ctx))); err != nil {
		return nil, err
	}

	control.Did(ctx, "replaced the file with the shared configuration")
	w.update(func(*view) {})
	w.await(ctx, stepTimeout, func(v *view) bool { return v.own.State == inForce })

	return p.status(), nil
}

// unshare ends sharing. Every director keeps the file that it has.
func (p *Part) unshare(ctx context.Context, _ ShareReason) (*SharedConfig, error) {
	w, _, err := p.joined(ctx)
	if err != nil {
		return nil, err
	}

	const what = "stopped sharing the configuration"
	err = w.amend(ctx, func(r *record) error {
		switch {
		case len(r.Current.Directors) == 0:
			return control.Conflict("the directors don't share a configuration")
		case r.Previous != nil:
			return control.Conflict("a change from %s is not final yet: try again when it is", r.Current.Director)
		}

		r.Current = revision{}
		r.Proposal = nil
		r.log(w.id, w.origin(control.CallerOf(ctx)), "unshareConfig", what)

		return nil
	})
	if err != nil {
		return nil, explain(err)
	}

	control.Did(ctx, what)
	w.awaitDirectors(ctx)
	return p.status(), nil
}

// succeed puts this director in the place of a removed one that had the same "@ID", as after a reinstallation.
func (w *worker) succeed(ctx context.Context) error {
	id := syntax.HostID(w.file.editor.Loader.ID)
	roster := w.session.Roster()

	return w.amend(ctx, func(r *record) error {
		if r.Previous != nil || r.Proposal != nil {
			return errOvertaken
		}

		for machine, known := range r.Current.Directors {
			if _, stays := roster.Find(machine); known == id && !stays {
				delete(r.Current.Directors, machine)
				r.Current.Directors[w.id] = id
				r.log(w.id, w.origin(control.CallerOf(ctx)), "takeConfig", "began to use the shared configuration")
				return nil
			}
		}

		return control.Conflict(`the shared configuration has no lines for this director: "drover config share" adds them`)
	})
}
