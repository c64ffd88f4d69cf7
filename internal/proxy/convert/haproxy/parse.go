// Package haproxy translates between HAProxy's configuration and the proxy's model.
package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A line is one directive.
type line struct {
	*convert.Line
	words   []string
	section *section
	err     error // a variable is not set, so the words are incomplete
	unknown bool  // the grammar lacks its keyword
	extends bool  // it adds to a predefined ACL, because an earlier rule uses that
}

// word returns a word, or "" if there are fewer.
func (l *line) word(i int) string { return at(l.words, i) }

func at(words []string, i int) string {
	if i < 0 || i >= len(words) {
		return ""
	}
	return words[i]
}

// A section is a global, defaults, frontend, backend or other section.
type section struct {
	head     *line
	lines    []*line
	defaults *section
	role     string // "frontend" or "backend", for defaults whose rules these inherit
}

func (s *section) kind() string { return s.head.word(0) }
func (s *section) name() string { return s.head.word(1) }

// last returns the last line with this keyword, inherited or not, or nil.
func (s *section) last(keyword string) *line {
	for _, l := range slices.Backward(s.all()) {
		if l.is(keyword) {
			return l
		}
	}
	return nil
}

// all returns the lines that the section inherits, followed by its own lines.
func (s *section) all() []*line {
	if s.defaults == nil {
		return s.lines
	}
	return slices.Concat(s.defaults.all(), s.lines)
}

var sectionKinds = strings.Fields(`global defaults frontend backend listen resolvers userlist peers cache mailers program http-errors
	ring log-forward fcgi-app crt-store traces acme`)

// twoWords are the keywords whose second word says what they do.
var twoWords = strings.Fields("option timeout stats no http-request http-response http-after-response http-check tcp-check tcp-request compression")

const maxLines = 20_000

// parse splits a file into sections.
func parse(report *convert.Report, file, text string, env *environment) ([]*section, error) {
	var sections []*section
	var defaults *section
	named := map[string]*section{}
	for number, raw := range input.Lines(text) {
		if err := cmp.Or(input.CheckLine(raw), checkPasted(raw)); err != nil {
			return nil, fmt.Errorf("%s:%d: %w", file, number, err)
		}

		words, err := split(raw, env)
		_, unset := errors.AsType[unsetError](err)
		if err != nil && (!unset || needsAllWords(words)) {
			return nil, fmt.Errorf("%s:%d: %w", file, number, err)
		}

		if len(words) == 0 {
			continue
		}

		keyword := words[0]
		if slices.Contains(twoWords, keyword) && len(words) > 1 {
			keyword += " " + words[1]
		}

		l := &line{Line: report.Add(syntax.Position{File: file, Line: number}, keyword), words: words, err: err}
		switch {
		case len(report.Lines) > maxLines:
			return nil, fmt.Errorf("%s:%d: expected at most %d directives", file, number, maxLines)

		case strings.HasPrefix(keyword, "."):
			return nil, fmt.Errorf("%s:%d: conditional blocks can't be translated: keep one branch of %q",
				file, number, keyword)

		case slices.Contains(sectionKinds, keyword):
			s := &section{head: l}
			if keyword != "defaults" {
				s.defaults = defaults
			}

			if i := len(words) - 2; at(words, i) == "from" {
				s.defaults = named[at(words, i+1)]
				if s.defaults == nil || len(s.defaults.all()) > maxLines {
					return nil, fmt.Errorf("%s:%d: no earlier defaults section has the name %q",
						file, number, at(words, i+1))
				}
				l.words = words[:i]
			}

			sections = append(sections, s)
			if keyword == "defaults" {
				defaults, named[s.name()] = s, s
			}

		case len(sections) == 0:
			return nil, l.invalid(errors.New("expected a section such as global before it"))

		default:
			l.section = sections[len(sections)-1]
			l.section.lines = append(l.section.lines, l)
			if l.section.kind() == "global" {
				env.apply(l)
			}
		}
	}

	if text != "" && !strings.HasSuffix(text, "\n") {
		return nil, fmt.Errorf("%s: HAProxy refuses a last line without a line end: add one if the file is whole", file)
	}

	return sections, validate(sections)
}

// needsAllWords reports whether an unset variable in a line fails the whole file. That is so for the head of a
// section, and for an ACL of fewer than three words.
func needsAllWords(words []string) bool {
	return slices.Contains(sectionKinds, words[0]) || len(words) < 3 && words[0] == "acl"
}

// piece matches a quoted text, a comment, or the bare part of a word.
var piece = lazy.Compile(`"(?:\\.|[^"\\])*"|'[^']*'|#.*|(?:\\.|[^\s"'#\\])+`)

// checkPasted applies convert.CheckPasted to a line, without its comment.
func checkPasted(line string) error {
	for _, p := range piece.FindAllString(line, -1) {
		if err := convert.CheckPasted(p, p[0] == '"' || p[0] == '\''); err != nil && p[0] != '#' {
			return err
		}
	}
	return nil
}

// longest is the longest time that HAProxy takes.
const longest = 25 * 24 * time.Hour

var timeSyntax = lazy.Compile(`^(\d+)(?:(us|ms|[smhd]).*)?$`)

// duration parses a time, which is in milliseconds if it has no unit. HAProxy ignores what follows a unit, as in 15min.
func duration(text string) (time.Duration, error) {
	m := timeSyntax.FindStringSubmatch(text)
	unit := map[string]time.Duration{
		"us": time.Microsecond,
		"":   time.Millisecond,
		"ms": time.Millisecond,
		"s":  time.Second,
		"m":  time.Minute,
		"h":  time.Hour,
		"d":  24 * time.Hour,
	}[at(m, 2)]

	n, err := strconv.ParseUint(at(m, 1), 10, 31)
	if err != nil || float64(n)*float64(unit) > float64(longest) {
		return 0, fmt.Errorf("%q: expected a time such as 30s, of at most 24 days", text)
	}

	return time.Duration(n) * unit, nil
}

func number(text string, low, high int) (int, error) {
	n, err := strconv.Atoi(text)
	if err != nil || n < low || n > high {
		return 0, fmt.Errorf("%q: expected a number from %d to %d", text, low, high)
	}
	return n, nil
}
