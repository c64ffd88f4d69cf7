package haproxy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// validate returns an error for the first line that "haproxy -c" would refuse. It also checks the
// lines that need no translation.
func validate(sections []*section) error {
	taken := map[proxyName]bool{}
	for _, s := range sections {
		if err := s.checkHead(); err != nil {
			return s.head.invalid(err)
		}

		if err := s.claimRoles(taken); err != nil {
			return s.head.invalid(err)
		}

		if err := s.checkLines(); err != nil {
			return err
		}
	}

	return nil
}

// invalid adds the line's position and keyword to err.
func (l *line) invalid(err error) error {
	return fmt.Errorf("%s:%d: %q: %w", l.File, l.Line.Line, l.Keyword, err)
}

var validName = lazy.Compile(`^[\w.:-]+$`)

// checkHead checks the arguments in the first line of a section.
func (s *section) checkHead() error {
	args := s.head.words[1:]

	// Up to HAProxy 1.5, an address could follow the name.
	if has("frontend listen", s.kind()) && strings.Contains(at(args, 1), ":") {
		args = slices.Concat(args[:1], args[2:])
	}

	switch {
	case len(args) == 0 && has("global defaults traces crt-store", s.kind()):
	// These sections need no name.
	case s.kind() == "global":
		return errors.New("expected no arguments")
	case len(args) != 1 || !validName.MatchString(args[0]):
		return errors.New("expected one name of letters, digits and .:-_")
	}

	return nil
}

// roles lists what each kind of section acts as.
var roles = map[string][]string{
	"frontend": {"frontend"},
	"backend":  {"backend"},
	"listen":   {"frontend", "backend"},
}

// A proxyName must be unique in a configuration. A frontend and a backend may have the same name.
type proxyName struct{ role, name string }

// claimRoles adds the section's name to taken, for each of its roles. If the section inherits rules,
// it also reserves its defaults for that role.
func (s *section) claimRoles(taken map[proxyName]bool) error {
	inheritsRules := s.defaults != nil && slices.ContainsFunc(s.defaults.lines, isRule)

	for _, role := range roles[s.kind()] {
		name := proxyName{role, s.name()}
		if taken[name] {
			return fmt.Errorf("an earlier %s has this name", role)
		}
		taken[name] = true

		if inheritsRules {
			if s.defaults.role != "" && s.defaults.role != role {
				return errors.New("frontends and backends can't share defaults that have rules")
			}
			s.defaults.role = role
		}
	}

	return nil
}

// checkLines checks the lines below a section's first line.
func (s *section) checkLines() error {
	declaresNames := has(alsoDefaults, s.kind())
	names := sectionNames{
		acls:           map[string]bool{},
		servers:        map[string]bool{},
		usedPredefined: map[string]bool{},
	}

	for _, l := range s.lines {
		if err := s.checkForm(l); err != nil {
			return l.invalid(err)
		}

		if declaresNames {
			if err := names.check(l); err != nil {
				return l.invalid(err)
			}
		}
	}

	return nil
}

const ruleWords = "http-request http-response http-after-response tcp-request"

func isRuleWord(word string) bool { return has(ruleWords, word) }

func isRule(l *line) bool { return isRuleWord(l.word(0)) }

// checkForm checks a line against the grammar. An unknown keyword is not an error: the line is only
// marked, so that the import can go on.
func (s *section) checkForm(l *line) error {
	if has(otherSections[s.kind()], l.word(0)) {
		return nil
	}

	f, args := formOf(l.words)
	if f == nil {
		if l.err != nil {
			l.Refuse("%v", l.err)
		} else {
			l.unknown = true
		}
		return nil
	}

	if err := s.checkPlacement(l, f); err != nil {
		return err
	}

	return s.checkArguments(l, f, args)
}

// checkPlacement checks that the section may contain a line of the form f.
func (s *section) checkPlacement(l *line, f *form) error {
	kind := s.kind()
	keyword := l.word(0)

	frontendRuleInBackend := kind == "backend" && keyword == "tcp-request" && l.forFrontends()
	if !has(f.sections, kind) || frontendRuleInBackend {
		return fmt.Errorf("it can't stand in a %s section", kind)
	}

	if kind == "global" && keyword == "log" && l.word(1) == "global" {
		return errors.New("expected a target and a facility in the global section")
	}

	unnamedDefaults := kind == "defaults" && s.name() == ""
	if unnamedDefaults && (isRule(l) || keyword == "acl") {
		return errors.New("give the defaults section a name")
	}

	return nil
}

// checkArguments checks the arguments of a line of the form f.
func (s *section) checkArguments(l *line, f *form, args []string) error {
	takesOptions := has("default-server server bind", l.word(0))
	if takesOptions && slices.ContainsFunc(args, isRuleWord) {
		return errors.New("expected a new line before the rule")
	}

	picksBackend := has("use_backend default_backend", l.word(0))
	namesItself := has("backend listen", s.kind()) && l.word(1) == s.name()
	if picksBackend && namesItself {
		return errors.New("expected the name of another backend")
	}

	if l.err == nil && !f.usage.Allows(args) {
		return fmt.Errorf("expected %s", f.usage.Text)
	}

	return nil
}

// forFrontends reports whether a rule has no effect in a proxy that acts as the backend.
func (l *line) forFrontends() bool {
	if l.word(0) == "tcp-request" {
		return has("connection session", l.word(1))
	}
	return has("use_backend monitor-uri", l.word(0))
}

// untranslated are HAProxy's built-in ACLs that the table predefined lacks.
const untranslated = "HTTP_1.0 HTTP_1.1 HTTP_2.0 HTTP_3.0 HTTP_CONTENT HTTP_URL_ABS HTTP_URL_SLASH HTTP_URL_STAR " +
	"RDP_COOKIE REQ_CONTENT"

// sectionNames has the names in the lines of a section that have been checked so far.
type sectionNames struct {
	acls           map[string]bool
	servers        map[string]bool
	usedPredefined map[string]bool // the predefined ACLs that conditions have used
}

// check checks and records the names that the section's next line declares or uses.
func (n *sectionNames) check(l *line) error {
	name := l.word(1)

	switch l.word(0) {
	case "acl":
		if isOr(name) {
			return errors.New("this name is an operator: choose another")
		}

		l.extends = n.usedPredefined[name]
		n.acls[name] = true

	case "server":
		// A server may repeat a name if it has an ID.
		if n.servers[name] && l.err == nil && !slices.Contains(l.words, "id") {
			return errors.New("an earlier server has this name")
		}

		n.servers[name] = true

	default:
		if l.takesCondition() && l.err == nil {
			return n.checkCondition(l)
		}
	}

	return nil
}

// checkCondition checks that each ACL in a line's condition is predefined, or declared by an earlier line.
func (n *sectionNames) checkCondition(l *line) error {
	_, condition := l.cutCondition()
	terms, syntaxErr := parseCondition(condition)

	for _, operand := range slices.Concat(terms...) {
		name := operand.name
		if name == "" || n.acls[name] {
			continue
		}

		isPredefined := predefined[name] != "" || has(untranslated, name)
		if !isPredefined {
			return fmt.Errorf("no earlier ACL of the section has the name %q", name)
		}

		n.usedPredefined[name] = true
	}

	return syntaxErr
}

// takesCondition reports whether a line may end in "if" or "unless" and a condition.
func (l *line) takesCondition() bool {
	if _, ok := phaseOf[l.word(0)]; ok {
		return true
	}
	return l.word(0) == "stats" && has("admin http-request", l.word(1))
}
