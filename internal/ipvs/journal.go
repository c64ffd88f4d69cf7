package ipvs

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// journalFile has a line of JSON for each thing that the open transaction has changed, written before the change. The
// transaction is committed when the file is removed.
const journalFile = "journal"

// An undo is one line of the journal: what a service, the timeouts or a setting was before.
type undo struct {
	Key      lvs.ServiceKey    `json:"key,omitzero"`
	Service  *lvs.ServiceState `json:"service,omitempty"` // nil: it did not exist
	Timeouts lvs.Timeouts      `json:"timeouts,omitzero"`
	Setting  string            `json:"setting,omitempty"`
	Value    string            `json:"value,omitempty"`
}

// Interrupted reports whether a transaction is in progress or was killed. Opening the Table for a change waits for the
// one, and undoes the other.
func Interrupted(folder string) bool {
	_, err := os.Stat(filepath.Join(folder, journalFile))
	return err == nil
}

func (t *Table) writeUndo(u undo) (err error) {
	if t.tx.journal == nil {
		if t.tx.journal, err = os.OpenFile(filepath.Join(t.folder, journalFile), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600); err != nil {
			return fmt.Errorf("begin the journal of ip_vs: %w", err)
		}
	}

	line, err := json.Marshal(u)
	if err == nil { // a line end goes first too, because a full disk may have cut off the line before
		_, err = t.tx.journal.Write(fmt.Appendf(nil, "\n%s\n", line))
	}
	if err != nil {
		return fmt.Errorf("write the journal of ip_vs: %w", err)
	}

	return nil
}

func (t *Table) journalService(s *staged) error {
	if s.journaled {
		return nil
	}
	err := t.writeUndo(undo{Key: s.key, Service: s.before})
	s.journaled = err == nil
	return err
}

func (t *Table) endJournal() error {
	if t.tx.journal == nil {
		return nil
	}

	if err := os.Remove(t.tx.journal.Name()); err != nil {
		return err
	}

	_ = t.tx.journal.Close() // the transaction is committed
	t.tx.journal = nil
	return nil
}

func (t *Table) putTimeouts(to lvs.Timeouts) error {
	before, err := t.kernel.timeouts()
	if err != nil || before == to {
		return err
	}

	if err := t.writeUndo(undo{Timeouts: before}); err != nil {
		return err
	}

	return t.kernel.setTimeouts(to)
}

// putSetting sets a sysctl for the operator. If a drain overrides it, the value takes effect when the drain ends.
func (t *Table) putSetting(name, value string) error {
	if n := t.readNotes(); n.Overridden[name] != "" {
		n.Overridden[name] = value
		n.changed = true
		return nil
	}
	return t.writeSetting(name, value)
}

func (t *Table) writeSetting(name, value string) error {
	before, err := t.kernel.setting(name)
	if err != nil || before == value {
		return err
	}

	if err := t.writeUndo(undo{Setting: name, Value: before}); err != nil {
		return err
	}

	return t.kernel.set(name, value)
}

// repair undoes the changes in the journal, the last one first, and removes it. It can be killed
// and run again. It gives up on what the kernel refuses, so that one bad line can't block all later
// changes.
func (t *Table) repair() error {
	path := filepath.Join(t.folder, journalFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	var failed []error
	for _, line := range slices.Backward(bytes.Split(text, []byte("\n"))) {
		var u undo
		if json.Unmarshal(line, &u) == nil { // otherwise the line is cut off, and its change was not made
			failed = append(failed, t.undo(u))
		}
	}

	return errors.Join(append(failed, os.Remove(path))...)
}

func (t *Table) undo(u undo) error {
	switch {
	case u.Setting != "":
		if now, err := t.kernel.setting(u.Setting); err == nil && now == u.Value { // the kernel may have refused the change
			return nil
		}
		return t.kernel.set(u.Setting, u.Value)
	case u.Timeouts != lvs.Timeouts{}:
		return t.kernel.setTimeouts(u.Timeouts)
	case u.Key == lvs.ServiceKey{}: // a kind of line that this version does not know
		return nil
	}

	s := &staged{key: u.Key, desired: u.Service, journaled: true}
	if now, err := t.kernel.service(u.Key); err == nil {
		s.actual = &now
	} else if !errors.Is(err, lvs.ErrNoService) {
		return err
	}

	return t.converge(s)
}
