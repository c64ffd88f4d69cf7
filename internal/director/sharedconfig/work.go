package sharedconfig

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"reflect"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// stepTimeout is how long a director that is present may take to check a text, or to put it in force.
	stepTimeout = 30 * time.Second
	// abandonAfter is when a proposal is dropped although its director still seems to be present.
	abandonAfter = 3 * stepTimeout
)

// A worker does one director's share of every change: it answers proposals, follows the record, and finishes what
// another director has left half done.
type worker struct {
	*member
	file      *follower
	publisher publisher

	step  string    // identifies the step that the record is at
	since time.Time // when this director first saw that step, or regained its quorum
}

func (w *worker) run(ctx context.Context) {
	defer w.publisher.withdraw(ctx)

	for tick := time.Tick(time.Second); ; {
		v, changed := w.look()
		if v.loaded && w.round(ctx, v) {
			changed = nil // try again in a second
		}

		select {
		case <-changed:
		case <-tick:
		case <-ctx.Done():
			return
		}
	}
}

// round does what the view asks for. It reports whether the store has failed.
func (w *worker) round(ctx context.Context, v *view) (failed bool) {
	r := report{Revision: v.Current.ID, Logged: v.logged()}
	var err error
	if r.State, err = w.file.follow(ctx, v.record); err != nil {
		r.Reason, _, _ = strings.Cut(err.Error(), "\n")
	}

	w.file.audit(v.record)

	if v.Proposal != nil {
		r.Answer = v.own.Answer
		if r.Answer.Proposal != v.Proposal.ID {
			r.Answer = w.answer(v.record, &r)
		}
	}

	if !reflect.DeepEqual(r, v.own) {
		w.update(func(v *view) { v.own = r })
		return false // the next round comes at once
	}

	if step := fmt.Sprint(v.Current.ID, v.Applying, string(v.Key), v.offline); step != w.step {
		w.step = step
		w.since = time.Now()
	}

	if v.offline || !v.storeTried {
		return false
	}

	return errors.Join(w.publisher.publish(ctx, &r, v.Key, v.stored), w.advance(ctx, v)) != nil
}

// answer checks the record's proposal against this director's file, included files and interfaces.
func (w *worker) answer(r *record, state *report) answer {
	a := answer{Proposal: r.Proposal.ID, ID: syntax.HostID(w.file.editor.Loader.ID)}
	if err := w.check(r, state, &a); err != nil {
		a.Refusal = err.Error()
		a.Status = http.StatusConflict
		if e, ok := errors.AsType[*control.Error](err); ok {
			a.Status = e.Status
		}
	}

	return a
}

func (w *worker) check(r *record, state *report, a *answer) error {
	v := r.Proposal
	editor := w.file.editor

	joins := !r.Current.has(w.id)
	if v.Collect != joins && (v.Collect || !v.has(w.id)) {
		return nil // it is not about this director
	}

	file, err := editor.File()
	replaces := v.Replaces[w.id]
	switch {
	case err != nil:
		return err
	case file.Trial != nil:
		return errors.New(`a change waits for confirmation: run "drover config confirm" or "drover config rollback" there`)
	case joins && !file.Loaded:
		return errors.New(`its file was edited and not reloaded: run "drover reload" there`)
	case v.Collect && len(file.Text) > largestText:
		return errTooLarge
	case v.Collect:
		a.Text = []byte(file.Text)
		return nil
	case w.file.checkID(v) != nil:
		return w.file.checkID(v)
	case replaces != "" && replaces != digest(file.Text):
		return errors.New("its file was edited a moment ago: try again")
	case replaces == "" && state.State == edited && file.Text != string(v.Text):
		return errEdited
	case joins:
		if err := editor.ReadsAlike(file.Text, string(v.Text)); err != nil {
			return err
		}
	case v.Replaces != nil && len(v.Directors) > len(r.Current.Directors):
		if err := editor.ReadsAlike(string(r.Current.Text), string(v.Text)); err != nil {
			return err
		}
	}

	return editor.Vet(file.Text, string(v.Text), min(v.By.Role, w.file.role(v, file.Text)))
}

var (
	errEdited   = control.Conflict(`its file was edited by hand: run "drover config share" there to keep the edit, or "drover config take" to drop it`)
	errTooLarge = control.Invalid("text", "the text is too large to share: expected at most %d MiB; move a part into an included file",
		largestText>>20)
)

// advance moves the record on if its step is complete, has failed or has timed out. Every director does so, because
// the one that began the change may have died.
func (w *worker) advance(ctx context.Context, v *view) error {
	waited := time.Since(w.since)
	var step func(*record)
	switch why, pending := w.trouble(v); {
	case v.Proposal != nil && waited > abandonAfter:
		step = func(r *record) { r.Proposal = nil }
	case v.Previous == nil:
	case why == "" && v.Applying && pending != "" && waited > stepTimeout:
		why = pending + " did not put it in force in time"
		fallthrough
	case why != "":
		o := w.origin(control.Caller{Name: "drover", Role: control.Root, Reason: control.OneLine(why)})
		step = func(r *record) { r.rollBack("", o) }
	case v.Applying && pending == "":
		step = func(r *record) {
			r.Applying = false
			if r.Current.Within == 0 {
				r.Previous = nil
			}
		}
	}

	if step == nil {
		return nil
	}

	err := w.amend(ctx, func(r *record) error {
		if r.Current.ID != v.Current.ID ||
			r.Applying != v.Applying ||
			(r.Previous == nil) != (v.Previous == nil) ||
			!reflect.DeepEqual(r.Key, v.Key) {
			return errOvertaken
		}

		step(r)
		return nil
	})
	if errors.Is(err, errOvertaken) {
		return nil
	}

	return err
}

// trouble returns why the current revision must be rolled back, and the name of a director that has
// yet to report on it.
func (w *worker) trouble(v *view) (why, pending string) {
	for _, m := range directors(w.session) {
		switch r, present := v.reports[m.ID]; {
		case !present || !v.Current.has(m.ID):
		case r.Revision != v.Current.ID:
			pending = m.Name
		case r.State == refused:
			return m.Name + ": " + r.Reason, ""
		case r.State == edited && v.Applying:
			return m.Name + ": its file was edited by hand", ""
		}
	}

	return "", pending
}

func (m *member) origin(by control.Caller) *origin {
	return &origin{By: by, Director: m.session.Self().Name, At: time.Now()}
}
