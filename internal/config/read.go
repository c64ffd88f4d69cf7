// Package config parses keepalived.conf into a model of the director's configuration. The language is that of
// keepalived.conf(5), version 2.2.7.
package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/drover-lvs/drover/internal/text/charset"
)

// Limits on how far includes, variables and sequences may expand a file. A file that exceeds them is rejected, so that
// it can't fill the memory.
const (
	maxDepth      = 64        // of includes, and of variables in variables
	maxLine       = 1 << 20   // bytes, after substitution
	maxStatements = 4_000_000 // of a whole configuration
)

// Read parses a file and its includes into statements, without interpreting the keywords. The findings report syntax
// problems. The error is non-nil if the file can't be opened, or expands beyond the limits.
func Read(file string, o Options) ([]Statement, []Finding, error) {
	if o.Getenv == nil {
		o.Getenv = os.Getenv
	}
	if o.Watch == nil {
		o.Watch = Unwatched{}
	}
	r := &reader{options: o, variables: map[string]*variable{}}
	r.blocks = []*openBlock{{}}
	text, err := readFile(file)
	if err == nil {
		err = r.file(file, text)
	}
	if err != nil {
		return nil, nil, err
	}
	for len(r.blocks) > 1 {
		at := r.blocks[len(r.blocks)-1].statement.At
		r.report(Finding{At: at, Severity: Error, Keyword: r.blocks[len(r.blocks)-1].statement.Keyword(), Reason: "its block is not closed: expected } before the end of the file"})
		r.close(Position{})
	}
	return r.blocks[0].statements, r.findings, nil
}

// A reader holds the state of Read.
type reader struct {
	options    Options
	variables  map[string]*variable
	blocks     []*openBlock // the outermost first
	findings   []Finding
	statements int
	depth      int
	included   []string // the files being read, outermost first
	loops      int      // how many include cycles were found
	at         Position

	conditional bool // the current line has an "@ID" condition, or comes from a line with one
}

// An openBlock is a block whose closing brace has not been read yet.
type openBlock struct {
	statement  Statement
	statements []Statement
}

func (r *reader) report(f Finding) { r.findings = append(r.findings, f) }

func (r *reader) warn(format string, args ...any) {
	r.report(Finding{At: r.at, Severity: Warning, Reason: fmt.Sprintf(format, args...)})
}

// file parses the text of one file. Its variables and open blocks stay in effect after it ends.
func (r *reader) file(path, text string) error {
	was := r.at
	r.included = append(r.included, path)
	defer func() {
		r.at = was
		r.included = r.included[:len(r.included)-1]
	}()
	rest, form := charset.Decode(r.options.Watch.Text(path, text))
	if form != "" {
		r.report(Finding{At: Position{File: path, Line: 1}, Severity: Note, Reason: "the file is " + form + ": Drover reads that, keepalived needs plain UTF-8"})
	}
	for number := 1; rest != ""; number++ {
		var line string
		line, rest, _ = strings.Cut(rest, "\n")
		line = strings.TrimPrefix(line, charset.BOM) // left by joining files with cat
		r.at = Position{File: path, Line: number}
		if name, ok := beginsDefinition(decomment(line)); ok {
			if err := r.options.Watch.Line(r.at, line); err != nil {
				return err
			}
			left, lines := r.definition(name, line, rest)
			if lines == 0 {
				return r.endless()
			}
			rest, number = left, number+lines-1
			continue
		}
		if err := r.line(line); err != nil {
			return err
		}
	}
	return nil
}

func (r *reader) endless() error {
	return fmt.Errorf("%s:%d: the configuration becomes too large here: look for includes or variables that contain each other", r.at.File, r.at.Line)
}

// line expands one line (conditions, definitions, includes, sequences, variables) and adds its statements.
func (r *reader) line(line string) error {
	if r.depth++; r.depth > maxDepth || len(line) > maxLine {
		return r.endless()
	}
	defer func() { r.depth-- }()
	line = strings.TrimSpace(decomment(line))
	if err := r.options.Watch.Line(r.at, line); err != nil {
		return err
	}
	if strings.HasPrefix(line, "@") && !r.conditional {
		r.conditional = true
		defer func() { r.conditional = false }()
	}
	line, applies := r.condition(line)
	if line == "" || !applies {
		return nil
	}
	if name, value, ok := cutDefinition(line); ok {
		r.variables[name] = &variable{text: value}
		return nil
	}
	switch line[0] {
	case 'i':
		if done, err := r.include(line); done {
			return err
		}
	case '~':
		if done, err := r.repeat(line); done {
			return err
		}
	}
	if strings.IndexByte(line, '$') >= 0 {
		expanded, changed := r.substitute(line)
		if changed {
			return r.lines(expanded)
		}
	}
	return r.emit(line)
}

// lines processes each line of a text that an expansion produced.
func (r *reader) lines(text string) error {
	for text != "" {
		var line string
		line, text, _ = strings.Cut(text, "\n")
		if err := r.line(line); err != nil {
			return err
		}
	}
	return nil
}

// condition strips any leading "@ID" and "@^ID" conditions from a line, and reports whether they all hold.
func (r *reader) condition(line string) (rest string, applies bool) {
	for strings.HasPrefix(line, "@") {
		id, rest, _ := strings.Cut(strings.ReplaceAll(line[1:], "\t", " "), " ")
		id, not := strings.CutPrefix(id, "^")
		if (id == r.configID()) == not {
			return "", false
		}
		line = strings.TrimSpace(rest)
	}
	return line, true
}

// configID returns the ID that "@ID" conditions compare with: the -i option, or else the first label of the host name.
func (r *reader) configID() string {
	if r.options.ID == "" {
		name, _ := os.Hostname()
		r.options.ID, _, _ = strings.Cut(name, ".")
	}
	return r.options.ID
}

// folder returns the folder of the current file, against which relative paths are resolved.
func (r *reader) folder() string { return filepath.Dir(r.at.File) }
