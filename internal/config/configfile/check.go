package configfile

import (
	"errors"
	"net/http"
	"strings"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A Candidate is a proposed text for the configuration file, with the result of checking it.
type Candidate struct {
	Findings []syntax.Finding
	Refusal  *control.Error // why it can't be applied, or nil
	Config   *config.Config // may be nil if it is refused

	text   string // with its secrets
	secret variables
}

// Check validates a proposed text as Apply would for a caller with the given role, without applying it.
func (e *Editor) Check(text string, role control.Role) (*Candidate, error) {
	e.mu.Lock()
	h, old, err := e.currentHistory()
	e.mu.Unlock() // a slow check must not delay a rollback
	if err != nil {
		return nil, err
	}

	return e.check(h, old, text, role)
}

func (e *Editor) check(h *history, old, sent string, role control.Role) (*Candidate, error) {
	d, err := unmask(sent, func(version int) []string {
		_, secrets, _ := e.masked(h, version) // unmask reports what is missing
		return secrets
	})
	if err != nil {
		return nil, err
	}

	c := e.judge(old, &d, role)
	if c.Refusal == nil {
		return c, nil
	}

	// A missing brace moves every later line into another block, so all other findings would mislead.
	id := syntax.HostID(e.Loader.ID)
	f := syntax.Unbalanced(e.Loader.File, sent, id)
	if f != nil && syntax.Unbalanced(e.Loader.File, old, id) == nil {
		c.Findings = []syntax.Finding{*f}
		c.refuse(errors.New(f.String()))
	}

	return c, nil
}

// judge checks a draft that is to replace the text old, for a caller with the given role.
func (e *Editor) judge(old string, d *draft, role control.Role) *Candidate {
	c := &Candidate{text: d.text}
	if role < control.Root { // before the loader, which opens the files that the text names
		if err := guard(e.Loader.File, e.Loader.ID, old, d); err != nil {
			return c.refuse(err)
		}
	}

	r := &reading{text: d.text}
	if err := r.read(e.Loader.File, e.Loader.ID); err != nil {
		return c.refuse(err)
	}

	c.secret = r.variables()
	if line := d.exposed(c.secret); line > 0 {
		c.Findings = []syntax.Finding{{
			At:       syntax.Position{File: e.Loader.File, Line: line},
			Severity: syntax.Error,
			Reason:   "the secret would be readable here: put its placeholder back where it was, or remove it",
		}}
		return c.refuse(errors.New(c.Findings[0].String()))
	}

	var err error
	c.Config, c.Findings, err = e.Loader.try(d.text)
	r.included[e.Loader.File] = d.text

	hide := c.secret.maskFindings(c.Findings, r.included)
	if err != nil {
		return c.refuse(errors.New(hide.Replace(err.Error())))
	}

	return c
}

func (c *Candidate) refuse(err error) *Candidate {
	first, _, _ := strings.Cut(err.Error(), "\n")
	c.Refusal = control.Refuse(http.StatusUnprocessableEntity, first).At("text")
	if e, ok := errors.AsType[*rootError](err); ok {
		c.Refusal = control.Refuse(http.StatusForbidden, first).At("text")
		if e.At.Line > 0 {
			c.Findings = append(c.Findings, e.Finding)
		}
	}

	return c
}
