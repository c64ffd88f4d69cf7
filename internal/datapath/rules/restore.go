package rules

import (
	"errors"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// Defaults is the shortest text for Restore. It sets nothing, so restoring it removes everything.
const Defaults = "ipvsadm --set 0 0 0"

// ErrNoRules refuses a text without rules. "drover save" never prints one, but a command that fails leaves one behind.
var ErrNoRules = control.Invalid("text", `the text has no rule: expected the output of "drover save", or %q to remove everything`, Defaults)

// Restore replaces the whole configuration of the data path.
func Restore(text SavedText) error {
	s, err := ReadSaved(text.Name, strings.NewReader(text.Text))
	if err != nil {
		return err
	}
	if s.Boot.Any() {
		return control.Invalid("text", `the text has lines of "drover save --boot": restore it with "drover restore" on the machine`)
	}
	if s.Empty() {
		return ErrNoRules
	}

	return active.With(true, func(t active.Table) error {
		r := &restoration{table: t, saved: s}
		err := r.run(s.lines)
		for _, f := range r.after {
			if err == nil {
				err = f()
			}
		}
		if errors.Is(err, lvs.ErrMemory) {
			return refused("text", "%v", err)
		}

		return err
	})
}

// A restoration is a restore in progress. Its changes to the table form one transaction.
type restoration struct {
	table active.Table
	marks []lvs.MarkRule
	saved *Saved
	limit Limit
	// after holds the changes that can't be part of the transaction. They run after the commit, and were validated
	// before it as far as possible.
	after []func() error
}

// run clears the data path's configuration and applies the saved lines, in one transaction. On an error
// nothing is committed.
func (r *restoration) run(lines []savedLine) error {
	if err := r.table.Begin(); err != nil {
		return err
	}

	for _, kind := range savedSections {
		if err := kind.reset(r); err != nil {
			return err
		}
	}

	for _, line := range lines {
		if err := line.apply(r); err != nil {
			return r.saved.errorAt(line.number, err)
		}
	}

	return r.table.Commit()
}
