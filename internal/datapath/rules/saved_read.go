package rules

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// Saved is a text of "drover save" or "drover save --boot" whose lines have been checked.
type Saved struct {
	Boot Boot

	name    string
	text    strings.Builder // Boot's lines are blank here, so that the other lines keep their numbers
	rules   int             // lines that are not Boot's
	lines   []savedLine
	access  accessSet
	standby map[netip.Addr]bool

	interfaces map[string]bool // what the rules have as --in

	services, servers, marks int // counted, to stop at a limit
	firstAccess              int // the line of the first access rule
}

type savedLine struct {
	number int
	apply  func(*restoration) error
}

// ReadSaved parses and validates the text of "drover save". It stops at the first line that is invalid or exceeds a
// limit, and names that line. It refuses a text that is cut off.
func ReadSaved(name string, text io.Reader) (*Saved, error) {
	s := &Saved{name: name, access: accessSet{}, standby: map[netip.Addr]bool{}, interfaces: map[string]bool{}}
	plain, err := input.ReadRules(text)
	if err != nil {
		return nil, control.Invalid("text", "%s: %v", cmp.Or(name, "the text"), err)
	}
	if cutOff(plain) {
		return nil, control.Invalid("text", "%s is cut off: copy it again, or add the line %q if it is complete",
			cmp.Or(name, "the text"), savedEnd)
	}

	for number, line := range input.Lines(plain) {
		if err := s.readLine(number, line); err != nil {
			return nil, s.errorAt(number, input.Explain(err, line))
		}
		s.text.WriteByte('\n')
	}

	return s, nil
}

// cutOff reports whether text has a line savedStart that no line savedEnd follows.
func cutOff(text string) (open bool) {
	for line := range strings.Lines(text) {
		switch strings.TrimSpace(input.Blanks(line)) {
		case savedStart:
			open = true
		case savedEnd:
			open = false
		}
	}

	return open
}

// Text returns the input for Restore: the saved text without the extra lines of "drover save --boot".
func (s *Saved) Text() SavedText { return SavedText{s.text.String(), s.name} }

// Empty reports whether the saved text contains no rules.
func (s *Saved) Empty() bool { return s.rules == 0 }

// oddName matches what may be part of an interface's name, which "drover save" writes without quotes.
var oddName = lazy.Compile(`^[^#]*(\\|\s#\S)`)

// quotedName matches a line in which "drover save --boot" has quoted an interface's name.
var quotedName = lazy.Compile(` (--interface|dev) '`)

func (s *Saved) readLine(number int, line string) error {
	if err := input.CheckLine(line); err != nil {
		return err
	}

	words := strings.Fields(line)
	if len(words) == 0 || strings.HasPrefix(words[0], "#") {
		return nil
	}

	hasBareName := oddName.MatchString(line) && !quotedName.MatchString(line)
	if typed, err := shell.Split(line); err == nil && words[0] != "acl" && !hasBareName { // acl splits its own lines
		words = typed
	}

	if taken, err := s.Boot.read(words); taken {
		return err
	}

	kind, err := sectionOf(words[0])
	if err != nil {
		return err
	}

	apply, err := kind.read(s, words[1:])
	if apply != nil {
		s.lines = append(s.lines, savedLine{number, apply})
	}

	if s.firstAccess == 0 && len(s.access) > 0 {
		s.firstAccess = number
	}

	s.rules++
	s.text.WriteString(line)
	return err
}

// errorAt prefixes an error with the file name and line number.
func (s *Saved) errorAt(number int, err error) error {
	place := "line "
	status := http.StatusBadRequest

	if s.name != "" {
		place = s.name + ":"
	}
	if needsBPF(err) { // the API has a code of its own for it
		return fmt.Errorf("%s%d: %w", place, number, err)
	}

	if e, ok := errors.AsType[*control.Error](err); ok {
		status = e.Status
	}

	return control.Refuse(status, fmt.Sprintf("%s%d: %v", place, number, err)).At("text")
}

func needsBPF(err error) bool {
	_, ok := errors.AsType[*active.NeedsBPFError](err)
	return ok
}

// sectionOf returns the section that a line belongs to, by the line's first word.
func sectionOf(word string) (savedSection, error) {
	var known []string
	for _, kind := range savedSections {
		if kind.command() == word {
			return kind, nil
		}
		known = append(known, kind.command())
	}

	if word == "-A" {
		return nil, errors.New(`this is a rule of ipvsadm-save: use "drover ipvsadm -R"`)
	}

	return nil, fmt.Errorf("%q: expected one of %s", word, strings.Join(known, ", "))
}

// countUpTo increments *n, and returns an error if it then exceeds limit.
func countUpTo(n *int, limit int, what string) error {
	*n++
	if *n > limit {
		return fmt.Errorf("%d %s: expected at most %d", *n, what, limit)
	}
	return nil
}
