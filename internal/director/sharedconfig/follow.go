package sharedconfig

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config/configfile"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
)

// retryAfter is how long a director waits before it tries a revision again that it has refused.
const retryAfter = 30 * time.Second

// A follower keeps one director's file in step with the record.
type follower struct {
	editor  *configfile.Editor
	machine string

	mu       sync.Mutex // protects what follows
	progress progress
	failed   struct {
		revision string
		at       time.Time
		err      error
	}
}

var errExpired = errors.New("it was not confirmed in time, or the director restarted first")

// follow brings the file up to the record, unless it was edited by hand, and returns the director's state.
func (f *follower) follow(ctx context.Context, r *record) (state string, _ error) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if p := &f.progress; p.Now.ID != "" && p.Now.ID == r.Undone.ID {
		if err := f.undo(ctx, r); err != nil {
			return refused, err
		}
	}

	v := &r.Current
	if !v.has(f.machine) {
		return own, nil
	}

	file, err := f.editor.File()
	if err = cmp.Or(err, f.checkID(v)); err != nil {
		return refused, err
	}

	p := f.progress
	same := file.Text == string(v.Text)

	if p.Now.ID == v.ID && p.Stage == trial {
		switch {
		case r.unconfirmed() && file.Trial == nil:
			return refused, errExpired
		case r.unconfirmed():
		case p.wrote(file.Text): // confirmed, perhaps after this director had gone back by itself
			return f.adopt(ctx, r, file.Text, control.Root)
		default:
			if file.Trial != nil {
				_, err = f.editor.Confirm(file.Trial.Version)
			}
			p.Stage = ""
			return edited, errors.Join(err, f.save(p))
		}
	}

	switch done := p.Now.ID == v.ID && p.Stage != writing; {
	case done && same && file.Loaded:
		return inForce, nil
	case done, !same && !p.wrote(file.Text) && (digest(file.Text) != v.Replaces[f.machine]):
		return edited, nil
	case file.Trial != nil && p.Stage != trial: // a change of this director alone
		return edited, nil
	}

	return f.adopt(ctx, r, file.Text, f.roleFor(v, file.Text))
}

// checkID returns an error if the director was renamed, so that it skips the revision's lines for it.
func (f *follower) checkID(v *revision) error {
	was := v.Directors[f.machine]
	is := syntax.HostID(f.editor.Loader.ID)
	if was != is && (bytes.Contains(v.Text, []byte("@"+was)) || bytes.Contains(v.Text, []byte("@^"+was))) {
		return fmt.Errorf("its ID for @ lines has changed from %s to %s: start it with -i %[1]s", was, is)
	}
	return nil
}

// roleFor returns the role by which this director judges a revision. Other directors can't see its included files, so
// it repeats their check for root's rights if any change that it has missed was not root's.
func (f *follower) roleFor(v *revision, text string) control.Role {
	had := f.progress.Now
	if had.Digest != digest(text) {
		had = f.progress.Before
	}

	missedGuarded := v.Guarded > had.Number
	needsCheck := missedGuarded && v.Replaces[f.machine] == "" && text != string(v.Text)
	if needsCheck && (f.editor.Includes(text) || f.editor.Includes(string(v.Text))) {
		return control.Administrator
	}

	return control.Root
}

// adopt puts the current revision in force in place of old. After a failure, it waits before it tries again.
func (f *follower) adopt(ctx context.Context, r *record, old string, role control.Role) (state string, _ error) {
	if f.failed.revision == r.Current.ID && time.Since(f.failed.at) < retryAfter {
		return refused, f.failed.err
	}

	if err := f.replace(ctx, r, old, role, &r.Current.origin); err != nil {
		f.failed.revision = r.Current.ID
		f.failed.at = time.Now()
		f.failed.err = err
		return refused, err
	}

	return inForce, nil
}

func (f *follower) replace(ctx context.Context, r *record, old string, role control.Role, o *origin) error {
	v := &r.Current
	a := &configfile.Adoption{Text: string(v.Text), Over: old, By: o.By, Director: o.Director}
	if a.Text != old {
		if err := f.editor.Vet(old, a.Text, role); err != nil {
			return err
		}
	}

	was, p := f.progress, f.progress
	if p.Now.ID != v.ID {
		p.Before = p.Now
		p.BeforeText = []byte(old)
		if was.Stage != "" && old == string(was.BeforeText) {
			p.Before = was.Before
		}
	}

	p.Now = mark{v.ID, v.Number, digest(a.Text)}
	p.Stage = writing
	if r.unconfirmed() {
		a.Within = v.Within
		p.Stage = trial // saved first: a text that crashes the director is tried only once
	}

	if err := f.save(p); err != nil {
		return err
	}

	if err := f.editor.Adopt(ctx, a); err != nil {
		return errors.Join(err, f.save(was))
	}

	if p.Stage == writing {
		p.Stage = ""
	}

	return f.save(p)
}

// undo restores what the file held before the revision that was rolled back, unless it was edited since.
func (f *follower) undo(ctx context.Context, r *record) error {
	p := f.progress
	file, err := f.editor.File()
	if err == nil && p.wrote(file.Text) {
		err = f.editor.Adopt(ctx, &configfile.Adoption{
			Text:     string(p.BeforeText),
			Over:     file.Text,
			By:       r.Undone.By,
			Director: r.Undone.Director,
			Back:     true,
		})
	}

	if err != nil {
		return err
	}

	return f.save(progress{Format: progressFormat, Now: p.Before, Audited: p.Audited})
}

// take replaces the file with the current revision, whatever it holds.
func (f *follower) take(ctx context.Context, r *record, o *origin) error {
	f.mu.Lock()
	defer f.mu.Unlock()

	file, err := f.editor.File()
	if err != nil {
		return err
	}

	return f.replace(ctx, r, file.Text, control.Root, o)
}

// audit records the changes that were made on other directors, or by none.
func (f *follower) audit(r *record) {
	f.mu.Lock()
	defer f.mu.Unlock()

	p := f.progress
	if p.Audited == r.logged() {
		return
	}

	for i := range r.Log {
		if e := &r.Log[i]; e.Number > p.Audited && e.Machine != f.machine {
			f.editor.Record(control.Change{Caller: e.By, Operation: e.Operation, What: e.What + " on " + e.Director})
		}
	}

	p.Audited = r.logged()
	_ = f.save(p) // at worst, a restart records them again
	f.progress.Audited = p.Audited
}

func (f *follower) save(p progress) error {
	err := p.save(f.editor.Folder)
	if err == nil {
		f.progress = p
	}
	return err
}

// role is roleFor for callers that don't hold the lock.
func (f *follower) role(v *revision, text string) control.Role {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.roleFor(v, text)
}
