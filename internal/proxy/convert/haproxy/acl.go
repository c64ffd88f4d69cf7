package haproxy

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/input"
)

// A scope is where a line is read: in a proxy, for the requests of a frontend.
type scope struct {
	*importer
	*proxy
	*frontend
	entered    bool  // the proxy acts as the backend
	response   bool  // the line is a rule for responses
	fromServer bool  // the rule applies only to responses from servers
	before     trail // what the earlier rules have done to the request
}

var predefined = map[string]string{
	"TRUE":         "always_true",
	"FALSE":        "always_false",
	"HTTP":         "req.proto_http",
	"WAIT_END":     "always_true",
	"LOCALHOST":    "src 127.0.0.0/8 ::1",
	"METH_GET":     "method GET HEAD",
	"METH_HEAD":    "method HEAD",
	"METH_POST":    "method POST",
	"METH_PUT":     "method PUT",
	"METH_DELETE":  "method DELETE",
	"METH_OPTIONS": "method OPTIONS",
	"METH_TRACE":   "method TRACE",
	"METH_CONNECT": "method CONNECT",
}

// named translates an ACL of a section by its name. Several lines with one name are alternatives.
func (s scope) named(name string, in *section) (all choice, err error) {
	lines := slices.DeleteFunc(slices.Clone(s.acls[name]), func(l *line) bool { return l.section != in })
	if len(lines) == 0 || lines[0].extends {
		if all, err = s.test(strings.Fields(cmp.Or(predefined[name], name))); err != nil {
			return nil, err
		}
	}

	for _, l := range lines {
		c, err := s.test(l.words[min(2, len(l.words)):])
		if err = cmp.Or(l.err, err); err != nil {
			l.Refuse("%v", err)
			return nil, fmt.Errorf("the ACL in line %d was refused", l.Line.Line)
		}

		l.Translate()
		if s.response && requestFetch.MatchString(l.word(2)) {
			l.Note("in a rule for responses, HAProxy never finds it true")
		}
		if len(all) == 1 && len(c) == 1 && len(all[0]) == 1 && len(c[0]) == 1 && join(&all[0][0], c[0][0]) {
			continue
		}

		all = append(all, c...)
	}

	return all, nil
}

// join makes a hold where b holds too, if one condition can say that.
func join(a *model.Condition, b model.Condition) bool {
	if a.On != b.On ||
		a.Name != b.Name ||
		a.IgnoreCase != b.IgnoreCase ||
		a.Regex != b.Regex ||
		a.Not ||
		b.Not ||
		(a.Patterns == nil) != (b.Patterns == nil) {
		return false
	}

	a.Patterns = slices.Concat(a.Patterns, b.Patterns)
	a.Networks = slices.Concat(a.Networks, b.Networks)
	return true
}

// patterns reads the flags of an ACL, and returns its way of matching and its patterns, including patterns from files.
func (s scope) patterns(c *model.Condition, method string, words []string) (_ string, values []string, err error) {
	for ; strings.HasPrefix(at(words, 0), "-"); words = words[1:] {
		changesMatching := words[0] == "-m" || words[0] == "-i" && !c.IgnoreCase
		if values != nil && changesMatching {
			return "", nil, fmt.Errorf("expected %s before -f", words[0])
		}

		switch words[0] {
		case "--":
			return method, append(values, words[1:]...), nil
		case "-i":
			c.IgnoreCase = true
		case "-n":
		case "-m":
			method = at(words, 1)
			words = words[min(1, len(words)-1):]
		case "-f":
			more, err := readList(s.path("", at(words, 1)))
			if err != nil {
				return "", nil, err
			}
			values = append(values, more...)
			words = words[min(1, len(words)-1):]
		default:
			return "", nil, fmt.Errorf("the proxy has nothing like %q", words[0])
		}
	}

	return method, append(values, words...), nil
}

// readList returns the lines of a file, without comments and empty lines. As in HAProxy, a comment begins in the first
// column, and blanks at the end belong to the line.
func readList(file string) (list []string, err error) {
	if info, err := os.Stat(file); err == nil && !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", file)
	}

	text, err := convert.ReadText(file)
	for number, line := range input.Lines(text) {
		line, _, _ = strings.Cut(line, "\r")
		if strings.TrimSpace(line) != "" && line[0] != '#' {
			if err := convert.CheckPasted(line, true); err != nil {
				return nil, fmt.Errorf("%s:%d: %w", file, number, err)
			}
			list = append(list, strings.TrimLeft(line, " \t"))
		}
	}

	return list, err
}
