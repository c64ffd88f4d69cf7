package configfile

import (
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/text/charset"
)

// Limits on how far a non-root user's text may expand. Nested ~SEQ sequences could otherwise keep the director busy
// forever.
const (
	mostLines = 1 << 20
	mostBytes = 64 << 20
)

// A reading parses a text as if it were the configuration file, and records its includes and host IDs. The only files
// that it reads are the included ones.
type reading struct {
	text    string
	hide    variables // if not nil, secrets in included files and the environment are masked
	trusted *reading  // if not nil, text is from a non-root user, and may include only what trusted includes

	statements   []syntax.Statement
	findings     []syntax.Finding
	included     map[string]string // texts, by path
	includes     map[include]bool
	ids          map[string]bool // of @ID and @^ID
	lines, bytes int
}

type include struct{ file, pattern string }

func (r *reading) read(file, id string) (err error) {
	r.includes = map[include]bool{}
	r.ids = map[string]bool{}

	o := syntax.Options{ID: id, Watch: r}
	if r.hide != nil {
		o.Getenv = func(string) string { return "***" }
	}

	r.statements, r.findings, err = syntax.Read(file, o)
	// Advice may be about a secret, which masking removes.
	r.findings = slices.DeleteFunc(r.findings, func(f syntax.Finding) bool { return f.Advice })
	return err
}

// Text implements syntax.Watcher.
func (r *reading) Text(path, text string) string {
	if r.included == nil { // the first file
		r.included = map[string]string{}
		return r.text
	}

	text, _ = charset.Decode(text) // secrets in UTF-16 would not be found
	r.included[path] = text

	if r.hide != nil {
		text, _ = r.hide.mask(text, 0)
	}

	return text
}

// Line implements syntax.Watcher.
func (r *reading) Line(at syntax.Position, line string) error {
	for word := range strings.FieldsSeq(line) {
		if word[0] != '@' {
			break
		}
		r.ids[strings.TrimPrefix(word[1:], "^")] = true
	}

	r.lines++
	r.bytes += len(line)
	switch {
	case r.trusted == nil:
	case r.lines > mostLines || r.bytes > mostBytes:
		return forRoot(at, "", "apply a text that expands to more than a million lines or 64 MiB")
	case strings.Contains(line, "_RANDOM"): // the next reading could differ from the one that was judged
		return forRoot(at, "", "change a configuration that uses ${_RANDOM}")
	}

	return nil
}

// Include implements syntax.Watcher.
func (r *reading) Include(at syntax.Position, pattern string) error {
	if r.trusted != nil && !r.trusted.includes[include{at.File, pattern}] {
		return forRoot(at, "include", "include a file")
	}
	r.includes[include{at.File, pattern}] = true
	return nil
}

// variables returns the names of the variables that hold secrets, in the text and in the files that it includes.
func (r *reading) variables() variables {
	text, _ := charset.Decode(r.text)
	return secretVariables(append(slices.Collect(maps.Values(r.included)), text)...)
}
