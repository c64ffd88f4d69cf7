package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/input"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A choice holds if all conditions of one of its terms hold.
type choice [][]model.Condition

var yes = choice{nil}

const maxTerms = 200

var errTooMany = errors.New("it takes too many rules to say this")

func (c choice) and(other choice) (both choice, err error) {
	for _, a := range c {
		for _, b := range other {
			if term, ok := convert.And(a, b...); ok {
				both = append(both, term)
			}
		}
		if len(both) > maxTerms {
			return yes, errTooMany
		}
	}
	return both, nil
}

func (c choice) not() (opposite choice, err error) {
	opposite = yes
	for _, term := range c {
		var failing choice
		for _, condition := range term {
			failing = append(failing, []model.Condition{convert.Not(condition)})
		}
		if opposite, err = opposite.and(failing); err != nil {
			break
		}
	}
	return opposite, err
}

// A scope is where a condition is read: in a proxy, for the requests of a frontend.
type scope struct {
	*importer
	*proxy
	*frontend
	entered bool // the proxy acts as the backend
}

var predefined = map[string]string{
	"TRUE": "always_true", "FALSE": "always_false", "HTTP": "always_true", "LOCALHOST": "src 127.0.0.0/8 ::1",
	"METH_GET": "method GET HEAD", "METH_HEAD": "method HEAD", "METH_POST": "method POST", "METH_PUT": "method PUT",
	"METH_DELETE": "method DELETE", "METH_OPTIONS": "method OPTIONS", "METH_TRACE": "method TRACE", "METH_CONNECT": "method CONNECT",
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
		if len(all) == 1 && len(c) == 1 && len(all[0]) == 1 && len(c[0]) == 1 && join(&all[0][0], c[0][0]) {
			continue
		}
		all = append(all, c...)
	}
	return all, nil
}

// join makes a hold where b holds too, if one condition can say that.
func join(a *model.Condition, b model.Condition) bool {
	if a.On != b.On || a.Name != b.Name || a.IgnoreCase != b.IgnoreCase || a.Not || b.Not || (a.Patterns == nil) != (b.Patterns == nil) {
		return false
	}
	a.Patterns, a.Networks = slices.Concat(a.Patterns, b.Patterns), slices.Concat(a.Networks, b.Networks)
	return true
}

var fetchSyntax = lazy.Compile(`^(?:req\.)?(\w+?)(?:_(beg|end|sub|dir|dom|reg))?(?:\(([^()]*)\))?((?:,lower|,host_only|,field\(1,:\))*)$`)

// fetchName matches the spellings that HAProxy has of these fetches.
var fetchName = lazy.Compile(`^((path|url|hdr|cook)(_\w+)?|req\.(f?hdr|cook)|method|query|src)($|[(,])`)

var fetched = map[string]model.Property{
	"path": model.Path, "url": model.Path, "hdr": model.Header, "fhdr": model.Header, "cook": model.Cookie,
	"method": model.Method, "query": model.Query, "src": model.Source,
}

// test translates a fetch with its flags and patterns.
func (s scope) test(words []string) (choice, error) {
	switch strings.Join(words, " ") {
	case "always_true":
		return yes, nil
	case "always_false":
		return nil, nil
	case "ssl_fc":
		return s.isTLS(), nil
	}
	m := fetchSyntax.FindStringSubmatch(at(words, 0))
	if m == nil || fetched[m[1]] == "" || !fetchName.MatchString(words[0]) {
		return nil, fmt.Errorf("the proxy has no condition like %q", at(words, 0))
	}
	c := model.Condition{On: fetched[m[1]], Name: m[3]}
	usual := "str"
	if c.On == model.Source {
		usual = "ip"
	}
	method, values, err := s.patterns(&c, cmp.Or(m[2], usual), words[1:])
	if strings.EqualFold(c.Name, "host") && c.On == model.Header {
		c.Name = "Host"
	}
	named, converters := c.On == model.Header || c.On == model.Cookie, strings.ReplaceAll(m[4], ",lower", "")
	switch {
	case err != nil:
		return nil, err
	case named != httpguts.ValidHeaderFieldName(c.Name) || converters != "" && c.Name != "Host" || !named && c.Name != "",
		c.On == model.Source && (method != usual || m[4] != ""),
		m[1] == "url" && (method != "beg" || strings.Contains(strings.Join(values, ""), "?")):
		return nil, fmt.Errorf("the proxy has no condition like %q", words[0])
	case m[2] != "" && m[4] != "" && !slices.Contains(words, "-m"):
		return nil, fmt.Errorf("HAProxy 2.6 forgets _%s before a converter: add -m %[1]s", m[2])
	case method == "found" && named:
		return choice{{c}}, nil
	case len(values) == 0:
		return nil, errors.New("expected a pattern")
	}
	mindsCase, lowered := !c.IgnoreCase, converters != m[4]
	c.IgnoreCase = c.IgnoreCase || lowered
	for _, value := range values {
		if err := addPattern(&c, method, value, m[1] == "hdr" && c.Name != "Host"); err != nil {
			return nil, err
		}
	}
	if converters != "" {
		c.On, c.Name = model.Host, ""
	}
	if text := strings.Join(values, ""); mindsCase && (lowered && text != strings.ToLower(text) || !lowered && convert.InOtherCase(c)) {
		return nil, errors.New("no usual request has this pattern's case: correct it, or add -i")
	}
	if c.On == model.Host || c.On == model.Method || c.On == model.Source {
		c.IgnoreCase = false
	}
	if c.On == model.Path {
		var possible bool
		if c, possible = convert.Path(c.IgnoreCase, c.Patterns...); !possible {
			return nil, nil
		}
	}
	return choice{{c}}, nil
}

// patterns reads the flags of an ACL, and returns its way of matching and its patterns, those in files included.
func (s scope) patterns(c *model.Condition, method string, words []string) (_ string, values []string, err error) {
	for ; strings.HasPrefix(at(words, 0), "-"); words = words[1:] {
		if values != nil && (words[0] == "-m" || words[0] == "-i" && !c.IgnoreCase) {
			return "", nil, fmt.Errorf("expected %s before -f", words[0])
		}
		switch words[0] {
		case "--":
			return method, append(values, words[1:]...), nil
		case "-i":
			c.IgnoreCase = true
		case "-n":
		case "-m":
			method, words = at(words, 1), words[min(1, len(words)-1):]
		case "-f":
			more, err := readList(s.path("", at(words, 1)))
			if err != nil {
				return "", nil, err
			}
			values, words = append(values, more...), words[min(1, len(words)-1):]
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
		if line, _, _ = strings.Cut(line, "\r"); strings.TrimSpace(line) != "" && line[0] != '#' {
			if err := convert.CheckPasted(line, true); err != nil {
				return nil, fmt.Errorf("%s:%d: %w", file, number, err)
			}
			list = append(list, strings.TrimLeft(line, " \t"))
		}
	}
	return list, err
}

// shapes has the globs of each way of matching. listShapes has them for hdr(), which tests each item of a list.
var (
	shapes = map[string]string{
		"str": "%", "beg": "%*", "end": "*%", "sub": "*%*", "dir": "*/%|*/%/*", "dom": "%|%[.:]*|*[.:]%|*[.:]%[.:]*",
	}
	listShapes = map[string]string{"str": "%|%,*|*,%|*, %|*,%,*|*, %,*", "beg": "%*|*,%*|*, %*", "end": "*%|*%,*", "sub": "*%*"}
)

func addPattern(c *model.Condition, method, value string, list bool) error {
	shape := shapes[method]
	if list {
		shape = listShapes[method]
	}
	switch {
	case c.On == model.Source:
		network, ok := convert.Network(value)
		if c.Networks = append(c.Networks, network); !ok {
			return fmt.Errorf("%q: expected an address or a network", value)
		}
		return nil
	case c.On == model.Path && strings.Contains(value, "%"):
		return errors.New("the proxy matches decoded paths: write the pattern without % escapes")
	case method == "reg":
		globs, exact := convert.Globs(value)
		if c.Patterns = append(c.Patterns, globs...); !exact || list && strings.ContainsAny(value, "^$") {
			return errors.New("globs can't say this regular expression")
		}
		return nil
	case shape == "" || value == "" || method == "dir" && c.On != model.Path || method == "dom" && c.Name != "Host":
		return fmt.Errorf("the proxy can't match like -m %s here", method)
	case method == "dir":
		value = strings.Trim(value, "/")
	case method == "dom":
		value = strings.Trim(value, ".")
	}
	for one := range strings.SplitSeq(shape, "|") {
		c.Patterns = append(c.Patterns, strings.Replace(one, "%", route.QuoteGlob(value), 1))
	}
	return nil
}
