package configfile

import (
	"crypto/sha256"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/config/syntax"
)

// A rootError rejects a change to the configuration that only root may make.
type rootError struct{ syntax.Finding }

func (e *rootError) Error() string {
	if e.At.Line == 0 {
		return e.Reason
	}
	return e.String()
}

func forRoot(at syntax.Position, keyword, what string) error {
	return &rootError{syntax.Finding{
		At:       at,
		Severity: syntax.Error,
		Keyword:  keyword,
		Reason:   "only root on the director may " + what,
	}}
}

var errOpaque = forRoot(syntax.Position{}, "", "apply a text that is nested this deep, or whose structure depends on secrets or the environment")

// mostIDs is the maximum number of hosts that a non-root user's text may name in @ID conditions.
const mostIDs = 16

// guard returns an error if a non-root user's draft would gain root's rights or reveal a secret, beyond what the old
// text allows. It also checks the lines for other hosts (@ID conditions), because the file may be copied there.
func guard(file, id, old string, d *draft) error {
	for ids, i := []string{id}, 0; i < len(ids); i++ {
		more, err := guardAs(file, ids[i], old, d)
		if err != nil {
			return err
		}
		if len(more) > 0 {
			more["any other host"] = true
		}

		for _, other := range slices.Sorted(maps.Keys(more)) {
			if !slices.Contains(ids, other) {
				ids = append(ids, other)
			}
			if len(ids) > mostIDs+2 {
				return forRoot(syntax.Position{}, "", "apply a text with lines for more than 16 hosts")
			}
		}
	}

	return nil
}

// guardAs parses a non-root user's draft as the host with the given ID would. It returns an error
// if the draft would gain root's rights or reveal a secret, beyond what the old text allows. It
// also returns the host IDs that either text names in @ID conditions.
func guardAs(file, id, old string, d *draft) (map[string]bool, error) {
	was := &reading{text: old}
	if err := was.read(file, id); err != nil {
		return nil, err
	}

	hide := was.variables()
	oldMasked, _ := hide.mask(old, 0)

	wasMasked := &reading{text: oldMasked, hide: hide}
	is := &reading{text: d.text, trusted: was}
	isMasked := &reading{text: d.sent, hide: hide, trusted: was}
	for _, r := range []*reading{wasMasked, isMasked, is} {
		if err := r.read(file, id); err != nil {
			return nil, err
		}
	}

	if err := keepsIncludes(was, is, hide); err != nil {
		return nil, err
	}

	var before, after claims
	if before.collect(nil, "", "", was.statements, wasMasked.statements) != nil ||
		after.collect(nil, "", "", is.statements, isMasked.statements) != nil || !slices.Equal(is.findings, isMasked.findings) {
		return nil, errOpaque
	}

	maps.Copy(is.ids, was.ids)
	return is.ids, after.within(&before)
}

// keepsIncludes returns an error if the new text (is) removes an include of the old text (was), or changes which parts
// of an included file are masked as secrets.
func keepsIncludes(was, is *reading, hidden variables) error {
	if !maps.Equal(was.includes, is.includes) {
		return forRoot(syntax.Position{}, "include", "remove an include")
	}

	stillHidden := is.variables()
	for path, text := range was.included {
		if !slices.Equal(hidden.secrets(text), stillHidden.secrets(text)) {
			return forRoot(syntax.Position{}, "", "change which variables of "+path+" are used as secrets")
		}
	}

	return nil
}

// within returns an error if the new configuration (c) adds or changes a statement that only root
// may write, compared with the old one. In the global blocks, removing or reordering such
// statements is an error too.
func (c *claims) within(old *claims) error {
	if s := added(old.secrets, c.secrets); s != nil {
		return forRoot(s.At, s.Keyword(), "use a stored secret or the environment in a new place: write the value itself")
	}

	if s := added(old.lines, c.lines); s != nil {
		return forRoot(s.At, s.Keyword(), "add or change a line that names a program, a file or whom to trust")
	}

	if s := added(old.blocks, c.blocks); s != nil {
		return forRoot(s.At, s.Keyword(), "change how this block uses its programs and files")
	}

	if c.global != old.global {
		return forRoot(syntax.Position{}, "", "remove or reorder the lines of global_defs, SSL and drover that name a program, a file or whom to trust")
	}

	return nil
}

func digest(text string) string {
	sum := sha256.Sum256([]byte(text))
	return string(sum[:])
}
