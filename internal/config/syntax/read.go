// Package syntax reads and formats the language of keepalived.conf(5), version 2.2.7: statements, blocks, includes,
// variables and conditions. It knows no keywords.
package syntax

import (
	"cmp"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/charset"
	"github.com/drover-lvs/drover/internal/text/input"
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

	o.MaxStatements = cmp.Or(o.MaxStatements, maxStatements)
	r := &reader{
		options:   o,
		variables: map[string]*variable{},
		sources:   map[string]*source{},
		matches:   map[string]match{},
	}

	r.blocks = []*openBlock{{}}

	main := &source{}
	main.text, main.err = readFile(file)
	if main.err != nil {
		return nil, nil, main.err
	}

	main.info, _ = os.Stat(file) // without it, an include cycle is found one round later
	if err := cmp.Or(r.file(file, main), r.Err()); err != nil {
		return nil, nil, err
	}

	for len(r.blocks) > 1 {
		at := r.blocks[len(r.blocks)-1].statement.At
		r.Add(Finding{
			At:       at,
			Severity: Error,
			Keyword:  r.blocks[len(r.blocks)-1].statement.Keyword(),
			Reason:   "its block is not closed: expected } before the end of the file",
		})

		r.close(Position{})
	}

	return r.blocks[0].content(), r.Findings, nil
}

// A reader holds the state of Read.
type reader struct {
	Report
	options   Options
	variables map[string]*variable
	blocks    []*openBlock       // the outermost first
	included  []fs.FileInfo      // the files being read, outermost first
	sources   map[string]*source // included files by path, so that each is read once
	matches   map[string]match   // by the path or pattern of an include
	at        Position

	conditional bool   // the current line has an "@ID" condition, or comes from a line with one
	comment     string // of the current line, or of the line that it comes from
	cutsWord    bool   // the comment begins inside a word

	// What counts against the limits.
	size, steps, expanded, statements, words, depth int
	loops                                           int // include cycles
}

// An openBlock is a block whose closing brace has not been read yet.
type openBlock struct {
	statement  Statement
	statements []*Statement // pointers, so that growing a huge block copies little
}

func (b *openBlock) content() []Statement {
	statements := slices.Grow([]Statement(nil), len(b.statements))
	for _, s := range b.statements {
		statements = append(statements, *s)
	}
	return statements
}

func (r *reader) warn(format string, args ...any) {
	if r.remarks >= maxRemarks { // it would be dropped
		return
	}
	r.Add(Finding{At: r.at, Severity: Warning, Reason: fmt.Sprintf(format, args...)})
}

// file parses the text of one file. Its variables and open blocks stay in effect after it ends.
func (r *reader) file(path string, file *source) error {
	was := r.at
	comment := r.comment
	r.included = append(r.included, file.info)
	r.comment = ""
	r.cutsWord = false
	defer func() {
		r.at = was
		r.comment = comment
		r.included = r.included[:len(r.included)-1]
	}()

	text := r.options.Watch.Text(path, file.text)
	r.size += len(text)
	if r.size > MaxText {
		return r.tooMany(MaxText>>20, "MiB in all files")
	}

	rest := r.decode(path, text)
	for number := 1; rest != ""; number++ {
		var line string
		line, rest, _ = strings.Cut(rest, "\n")
		line = strings.TrimPrefix(line, charset.BOM) // left by joining files with cat
		r.at = Position{File: path, Line: number}
		if name, ok := beginsDefinition(line); ok {
			if err := r.options.Watch.Line(r.at, line); err != nil {
				return err
			}

			left, lines, err := r.definition(name, line, rest)
			if err != nil {
				return err
			}

			rest = left
			number = number + lines - 1
			continue
		}

		if err := r.line(line); err != nil {
			return err
		}
	}

	return nil
}

// decode returns the text of a file as UTF-8 with LF or CRLF line ends. It notes the forms that keepalived can't read.
func (r *reader) decode(path, file string) string {
	note := func(reason string) {
		r.Add(Finding{At: Position{File: path, Line: 1}, Severity: Note, Reason: reason})
	}
	decoded, form := charset.Decode(file)
	if form != "" {
		note("the file is " + form + ": Drover reads that, keepalived needs plain UTF-8")
	}

	text := input.LineEnds(decoded)
	if text != decoded {
		note("its lines end with CR alone: Drover reads that, keepalived needs LF or CRLF")
	}

	return text
}

func (r *reader) endless() error {
	return fmt.Errorf("%s:%d: the configuration becomes too large here: look for includes or variables that contain each other",
		r.at.File, r.at.Line)
}

// line expands one line (conditions, definitions, sequences, variables, includes) and adds its statements.
func (r *reader) line(line string) error {
	r.depth++
	if r.depth > maxDepth {
		return r.endless()
	}
	defer func() { r.depth-- }()

	if err := r.spend(line); err != nil {
		return err
	}
	defer func(outer string, cutsWord bool) {
		r.comment = outer
		r.cutsWord = cutsWord
	}(r.comment, r.cutsWord)

	code := decomment(line)
	if code != line {
		r.comment = line[len(code):]
		r.cutsWord = splitsWord(code, r.comment)
		r.warnOfHiddenLine(r.comment)
	}

	line = strings.TrimSpace(code)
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
		r.variables[name] = &variable{value, r.comment}
		return nil
	}

	if line[0] == '~' {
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

	if line[0] == 'i' {
		if done, err := r.include(line); done {
			return err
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
		id, rest := cutWord(line[1:])
		r.warnOfPasted("@"+id, id)

		id, not := strings.CutPrefix(id, "^")
		if (id == r.configID()) == not {
			return "", false
		}

		line = rest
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
