package haproxy

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/text/lazy"
)

// validate returns an error for the first line that haproxy -c refuses, even if the line needs no translation.
func validate(sections []*section) error {
	taken := map[string]bool{}
	for _, s := range sections {
		if err := s.checkHead(taken); err != nil {
			return s.head.invalid(err)
		}

		declared := map[string]bool{}
		for _, l := range s.lines {
			err := s.checkForm(l)
			if err == nil && has(alsoDefaults, s.kind()) {
				err = checkNames(l, declared)
			}
			if err != nil {
				return l.invalid(err)
			}
		}
	}

	return nil
}

func (l *line) invalid(err error) error {
	return fmt.Errorf("%s:%d: %q: %w", l.File, l.Line.Line, l.Keyword, err)
}

var (
	validName = lazy.Compile(`^[\w.:-]+$`)
	roles     = map[string][]string{"frontend": {"frontend"}, "backend": {"backend"}, "listen": {"frontend", "backend"}}
)

// checkHead checks the first line of a section, and adds its name to taken.
func (s *section) checkHead(taken map[string]bool) error {
	args := s.head.words[1:]
	if has("frontend listen", s.kind()) && strings.Contains(at(args, 1), ":") { // an address, up to HAProxy 1.5
		args = slices.Concat(args[:1], args[2:])
	}

	switch {
	case len(args) == 0 && has("global defaults traces crt-store", s.kind()):
	case s.kind() == "global":
		return errors.New("expected no arguments")
	case len(args) != 1 || !validName.MatchString(args[0]):
		return errors.New("expected one name of letters, digits and .:-_")
	}

	for _, role := range roles[s.kind()] {
		if taken[role+" "+s.name()] {
			return fmt.Errorf("an earlier %s has this name", role)
		}

		taken[role+" "+s.name()] = true

		if d := s.defaults; d != nil && slices.ContainsFunc(d.lines, isRule) {
			if d.role != "" && d.role != role {
				return errors.New("frontends and backends can't share defaults that have rules")
			}
			d.role = role
		}
	}

	return nil
}

const ruleWords = "http-request http-response http-after-response tcp-request"

func isRule(l *line) bool { return has(ruleWords, l.word(0)) }

func (s *section) checkForm(l *line) error {
	f, args := formOf(l.words)
	inUnnamedDefaults := s.kind() == "defaults" && s.name() == ""
	switch {
	case has(otherSections[s.kind()], l.word(0)):
	case f == nil && l.err != nil:
		l.Refuse("%v", l.err)
	case f == nil:
		l.unknown = true
	case !has(f.sections, s.kind()), s.kind() == "backend" && l.forFrontends() && l.word(0) == "tcp-request":
		return fmt.Errorf("it can't stand in a %s section", s.kind())
	case s.kind() == "global" && l.word(0) == "log" && l.word(1) == "global":
		return errors.New("expected a target and a facility in the global section")
	case inUnnamedDefaults && (isRule(l) || l.word(0) == "acl"):
		return errors.New("give the defaults section a name")
	case has("default-server server bind", l.word(0)) && slices.ContainsFunc(args, func(word string) bool { return has(ruleWords, word) }):
		return errors.New("expected a new line before the rule")
	case has("use_backend default_backend", l.word(0)) && has("backend listen", s.kind()) && l.word(1) == s.name():
		return errors.New("expected the name of another backend")
	case l.err == nil && !f.usage.Allows(args):
		return fmt.Errorf("expected %s", f.usage.Text)
	}

	return nil
}

// forFrontends reports whether a rule has no effect in a proxy that acts as the backend.
func (l *line) forFrontends() bool {
	return has("use_backend monitor-uri", l.word(0)) ||
		l.word(0) == "tcp-request" && has("connection session", l.word(1))
}

// untranslated are HAProxy's built-in ACLs that the table predefined lacks.
const untranslated = "HTTP_1.0 HTTP_1.1 HTTP_2.0 HTTP_3.0 HTTP_CONTENT HTTP_URL_ABS HTTP_URL_SLASH HTTP_URL_STAR RDP_COOKIE REQ_CONTENT"

// checkNames checks the names that a line declares and uses. declared has the names from the section's earlier lines.
func checkNames(l *line, declared map[string]bool) error {
	_, conditional := phaseOf[l.word(0)]
	switch key := l.word(0) + " " + l.word(1); {
	case l.word(0) == "acl" && isOr(l.word(1)):
		return errors.New("this name is an operator: choose another")

	case l.word(0) == "server" && declared[key] && l.err == nil && !slices.Contains(l.words, "id"):
		return errors.New("an earlier server has this name")

	case has("acl server", l.word(0)):
		l.extends = declared["predefined "+l.word(1)]
		declared[key] = true

	case (conditional || key == "stats admin" || key == "stats http-request") && l.err == nil:
		_, condition := l.cutCondition()
		terms, err := parseCondition(condition)
		for _, o := range slices.Concat(terms...) {
			if o.name == "" || declared["acl "+o.name] {
				continue
			} else if predefined[o.name] == "" && !has(untranslated, o.name) {
				return fmt.Errorf("no earlier ACL of the section has the name %q", o.name)
			}
			declared["predefined "+o.name] = true
		}

		return err
	}

	return nil
}
