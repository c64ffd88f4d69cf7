package sharedconfig

import (
	"context"
	"crypto/rand"
	"errors"
	"net/http"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Apply is Editor.Apply for all directors that share the configuration, or for this one if it shares none. The text
// ends up in force on all of them, or on none; a director that is away catches up later.
func (p *Part) Apply(ctx context.Context, by control.Caller, sent string, base int, within time.Duration) (*configfile.ConfigState, error) {
	w, v, err := p.sharing(ctx)
	switch {
	case err != nil:
		return nil, err
	case w == nil:
		return p.editor.Apply(ctx, by, sent, base, within)
	}

	text, old, err := p.editor.Prepare(by.Role, sent, base)
	switch {
	case err != nil:
		return nil, err
	case v.offline:
		return nil, explain(store.ErrUnavailable)
	case old != string(v.Current.Text) && v.own.State != edited:
		return nil, control.Conflict(`this director lacks the newest shared configuration: see "drover config status"`)
	case old != string(v.Current.Text):
		return nil, control.Conflict("%s: %v", w.session.Self().Name, errEdited)
	case text == old && within == 0 && v.own.State == inForce:
		return p.result(w)
	}

	next := w.successor(v, by, text)
	next.Within = within

	if err := w.change(ctx, v, next, "applyConfig", "changed the shared configuration"); err != nil {
		return nil, explain(err)
	}

	return p.result(w)
}

// successor returns a revision that follows the current one, for the same directors.
func (w *worker) successor(v *view, by control.Caller, text string) *revision {
	next := &revision{
		ID:        rand.Text(),
		Number:    v.logged() + 1,
		Text:      []byte(text),
		origin:    *w.origin(by),
		Directors: v.Current.Directors,
		Guarded:   v.Current.Guarded,
	}

	if by.Role < control.Root {
		next.Guarded = next.Number
	}

	return next
}

// change has all directors check a revision that follows the view's, commits it, and waits until they have put it in
// force or rolled it back.
func (w *worker) change(ctx context.Context, from *view, next *revision, operation, what string) error {
	ctx = context.WithoutCancel(ctx) // the new configuration may well cut the caller off
	if _, err := w.collectAnswers(ctx, from, next); err != nil {
		return err
	}

	err := w.amend(ctx, func(r *record) error {
		if r.Proposal == nil || r.Proposal.ID != next.ID {
			return errOvertaken
		}

		r.Previous = new(r.Current)
		r.Current = *next
		r.Proposal = nil
		r.Applying = true
		r.log(w.id, &next.origin, operation, what)

		return nil
	})
	if err != nil {
		return err
	}

	v, _ := w.await(ctx, 2*stepTimeout, func(v *view) bool {
		return v.offline || v.Current.ID != next.ID || !v.Applying
	})
	switch {
	case v.Undone.ID == next.ID:
		w.awaitDirectors(ctx)
		return control.Refuse(http.StatusUnprocessableEntity, "rolled back on all directors: "+v.Undone.By.Reason)
	case v.Current.ID == next.ID && v.Applying:
		return errInDoubt
	}

	return nil
}

// collectAnswers proposes a revision, and returns the answers of the directors that are present, by machine ID.
// It withdraws the proposal if one refuses or stays silent.
func (w *worker) collectAnswers(ctx context.Context, from *view, next *revision) (map[string]answer, error) {
	if len(next.Text) > largestText {
		return nil, errTooLarge
	}

	err := w.amend(ctx, func(r *record) error {
		switch {
		case r.Applying:
			return control.Conflict("a change from %s is being applied: try again in a moment", r.Current.Director)
		case r.unconfirmed():
			return control.Conflict("a change from %s is not confirmed yet: confirm it or roll it back first",
				r.Current.Director)
		case r.Current.ID != from.Current.ID:
			return errOvertaken
		}

		r.propose(next) // it replaces any other, which then can't be committed
		return nil
	})
	if errors.Is(err, errInDoubt) && errors.Is(err, store.ErrUnavailable) {
		err = store.ErrUnavailable // a proposal changes nothing
	}
	if err != nil {
		return nil, err
	}

	var answers map[string]answer
	w.await(ctx, stepTimeout, func(v *view) (done bool) {
		answers, done, err = w.tally(v, next)
		return done
	})
	if err != nil {
		w.drop(ctx, next)
	}

	return answers, err
}

// tally collects the answers to a proposal. Until it is done, the error names a director that has not answered.
func (w *worker) tally(v *view, next *revision) (answers map[string]answer, done bool, err error) {
	switch {
	case v.offline || !v.storeTried:
		return nil, v.storeTried, store.ErrUnavailable
	case v.Proposal == nil || v.Proposal.ID != next.ID:
		return nil, true, errOvertaken
	}

	answers = map[string]answer{}
	for _, m := range directors(w.session) {
		switch r, present := v.reports[m.ID]; {
		case !present && next.Replaces[m.ID] != "":
			return nil, true, control.Conflict("nothing was changed: %s has gone away", m.Name)
		case !present || !next.Collect && !next.has(m.ID):
		case r.Answer.Proposal != next.ID:
			err = control.Conflict("nothing was changed: %s does not answer; see its log", m.Name)
		case r.Answer.Refusal != "":
			return nil, true, control.Refuse(r.Answer.Status, m.Name+": "+r.Answer.Refusal)
		default:
			answers[m.ID] = r.Answer
		}
	}

	return answers, err == nil, err
}

// drop withdraws a proposal. If that fails, the next proposal or a timeout removes it.
func (w *worker) drop(ctx context.Context, v *revision) {
	_ = w.amend(ctx, func(r *record) error {
		if r.Proposal == nil || r.Proposal.ID != v.ID {
			return errOvertaken
		}
		r.Proposal = nil
		return nil
	})
}

// awaitDirectors waits until the directors that are present have acted on the record.
func (w *worker) awaitDirectors(ctx context.Context) {
	w.await(ctx, stepTimeout, func(v *view) bool {
		for _, r := range v.reports {
			if r.Logged < v.logged() {
				return false
			}
		}
		return true
	})
}

// explain turns an error of the cluster into an answer that says what to do.
func explain(err error) error {
	switch {
	case errors.Is(err, errInDoubt):
		return control.Conflict(`%v; it takes effect on all directors or on none: see "drover config status"`, err)
	case errors.Is(err, store.ErrUnavailable):
		e := control.Conflict(`the cluster has no quorum, so nothing was changed; in an emergency, "drover config apply --local" changes this director alone`)
		e.Code = "no_quorum"
		return e
	}

	return err
}
