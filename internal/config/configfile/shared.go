package configfile

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A DirectorState says how one director's file relates to the configuration that the directors share.
type DirectorState struct {
	Name string `json:"name"`
	// in_force; behind (it is catching up); refused; edited (by hand); away; own (it does not share its file)
	State  string `json:"state" jsonschema:"enum=in_force,enum=behind,enum=refused,enum=edited,enum=away,enum=own"`
	Reason string `json:"reason,omitempty"` // why it has refused
}

// A File is the configuration file at one moment, with its secrets.
type File struct {
	Text   string
	Loaded bool   // the director runs this text
	Trial  *Trial // the change that waits for confirmation, or nil
}

// File reads the configuration file. It adds no version to the history.
func (e *Editor) File() (File, error) {
	e.mu.Lock()
	defer e.mu.Unlock()

	h, err := openHistory(e.Folder)
	if err != nil {
		return File{}, err
	}

	text, err := e.fileText()
	return File{text, text == e.Loader.inForce(), h.Trial}, err
}

// Prepare checks a text as Apply does, and returns it with its secrets, and the text that it would replace.
func (e *Editor) Prepare(role control.Role, sent string, base int) (text, old string, err error) {
	e.mu.Lock()
	defer e.mu.Unlock()

	h, old, err := e.currentHistory()
	if err != nil {
		return "", "", err
	}

	c, err := e.admit(h, old, sent, role, base)
	if err != nil {
		return "", "", err
	}

	return c.text, old, nil
}

// Vet returns an error if a caller with this role may not replace old by text on this director, or if the director
// would refuse text. Both have their secrets.
func (e *Editor) Vet(old, text string, role control.Role) error {
	if c := e.judge(old, &draft{sent: text, text: text}, role); c.Refusal != nil {
		return c.Refusal
	}
	return nil
}

// Includes reports whether a text that root has accepted includes files on this director.
func (e *Editor) Includes(text string) bool {
	r := &reading{text: text}
	return r.read(e.Loader.File, e.Loader.ID) != nil || len(r.includes) > 0
}

// Mask returns text without its secrets, for display. Apply can't restore them.
func (e *Editor) Mask(text string) string {
	masked, _ := e.variables(text).mask(text, 0)
	return masked
}

// ReadsAlike returns an error unless this director reads the same statements from both texts, with their includes.
func (e *Editor) ReadsAlike(old, text string) error {
	before := &reading{text: old}
	after := &reading{text: text}
	for _, r := range []*reading{before, after} {
		if err := r.read(e.Loader.File, e.Loader.ID); err != nil {
			return err
		}
	}

	if s := firstDifference(before.statements, after.statements); s != nil {
		return fmt.Errorf("%s:%d would be read differently: write it without ${_RANDOM} or braces in variables",
			s.At.File, s.At.Line)
	}

	return nil
}

func firstDifference(before, after []syntax.Statement) *syntax.Statement {
	for i := range before {
		a := &before[i]
		if i == len(after) ||
			!sameLine(a, &after[i]) {
			return a
		}

		if s := firstDifference(a.Block, after[i].Block); s != nil {
			return s
		}
	}

	if len(after) > len(before) {
		return &after[len(before)]
	}

	return nil
}

// sameLine compares two statements without the content of their blocks.
func sameLine(a, b *syntax.Statement) bool {
	return a.HasBlock == b.HasBlock && slices.Equal(a.Words, b.Words) && slices.Equal(a.Escaped(), b.Escaped())
}

// An Adoption is a text to put in force, with its secrets.
type Adoption struct {
	Text     string
	Over     string // what the file must still hold
	By       control.Caller
	Director string        // on which the change was made, if it is shared
	Within   time.Duration // the time to confirm it; 0: it needs no confirmation
	Back     bool          // it restores a text that was in force, so its errors are accepted
}

// Adopt puts a text in force that the caller has checked with Vet. It ends an earlier trial.
func (e *Editor) Adopt(ctx context.Context, a *Adoption) error {
	e.mu.Lock()
	defer e.mu.Unlock()

	h, old, err := e.currentHistory()
	switch {
	case err != nil:
		return err
	case old != a.Over:
		return control.Conflict("%s was edited a moment ago", e.Loader.File)
	case old == a.Text && old == e.Loader.inForce() && a.Within == 0 && h.Trial == nil:
		return nil
	}

	install := func() error {
		_, err := e.install(ctx, h, a, e.variables(a.Text))
		return err
	}

	if a.Back {
		return e.Loader.trusting(a.Text, install)
	}

	return install()
}
