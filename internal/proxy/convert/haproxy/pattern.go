package haproxy

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// shapes has the globs of each way of matching. listShapes has them for hdr(), which tests each item of a list, and
// parameterShapes for url_param(), with a % for the name.
var (
	shapes = map[string]string{
		"str": "%",
		"beg": "%*",
		"end": "*%",
		"sub": "*%*",
		"dir": "*/%|*/%/*",
		"dom": "%|%[.:]*|*[.:]%|*[.:]%[.:]*",
	}
	listShapes = map[string]string{
		"str": "%|%,*|*,%|*, %|*,%,*|*, %,*",
		"beg": "%*|*,%*|*, %*",
		"end": "*%|*%,*",
		"sub": "*%*",
	}
	parameterShapes = map[string]string{"str": "%|%[&;]*|*[&;]%|*[&;]%[&;]*", "beg": "%*|*[&;]%*"}
)

// match returns the choice for the patterns of a test.
func (f *fetch) match(c model.Condition, values []string) (choice, error) {
	text := strings.Join(values, " ")
	if f.name == "url" && f.method == "beg" && !strings.ContainsAny(text, "?%") {
		c.On = model.Path
		c.Name = ""
	}

	if c.On == model.Path && slices.ContainsFunc(values, f.needsRawPath) {
		c.On = model.Value
		c.Name = "{path}"
	}

	if c.On == model.Path && strings.Contains(text, "%") {
		return nil, errors.New("the proxy matches decoded paths: write the pattern without % escapes")
	}

	for _, value := range values {
		if err := convert.CheckAnchors(value); err != nil && f.method == "reg" {
			return nil, err
		}
	}

	mindsCase := !c.IgnoreCase
	c.IgnoreCase = c.IgnoreCase || f.lower

	anchoredInList := f.isList(c) && strings.ContainsAny(text, "^$")
	if f.method == "reg" && (anchoredInList || slices.ContainsFunc(values, needsRegex)) {
		return f.matchRegex(c, values)
	}

	for _, value := range values {
		if err := f.addPattern(&c, value); err != nil {
			return nil, err
		}
	}

	unusualCase := convert.InOtherCase(c)
	if f.lower {
		unusualCase = text != strings.ToLower(text)
	}
	if mindsCase && unusualCase {
		return nil, errors.New("no usual request has this pattern's case: correct it, or add -i")
	}

	possible := true
	switch c.On {
	case model.Host, model.Method, model.Source:
		c.IgnoreCase = false
	case model.Cookie:
		c = amongCookies(c)
	case model.Path:
		c, possible = convert.Path(c.IgnoreCase, c.Patterns...)
	}

	if !possible {
		return nil, nil
	}

	return choice{{c}}, nil
}

// amongCookies turns a condition on a cookie into one on the whole header. For HAProxy a comma also ends a cookie,
// unless it is between quotes.
func amongCookies(c model.Condition) model.Condition {
	var values []string
	for _, glob := range c.Patterns {
		values = append(values, strings.ReplaceAll(convert.Regexp(glob), ".*", `(?:[^;,"]|"[^"]*")*(?:"[^"]*)?`))
	}

	group := "(?:"
	if c.IgnoreCase {
		group = "(?i:"
	}

	return cookieFollowedBy(c.Name, `\s*`+group+strings.Join(values, "|")+`)\s*(?:[;,]|$)`)
}

// cookieFollowedBy returns the condition that an expression matches after a cookie's name and its equals sign.
func cookieFollowedBy(name, expression string) model.Condition {
	pattern := `(?:^|[;,])\s*` + regexp.QuoteMeta(name) + `\s*=` + expression
	return model.Condition{On: model.Value, Name: "{header.Cookie}", Regex: true, Patterns: []string{pattern}}
}

func needsRegex(expression string) bool {
	_, exact := convert.Globs(expression)
	return !exact
}

// isList reports whether the fetch tests each item of a header.
func (f *fetch) isList(c model.Condition) bool {
	return has("hdr req.hdr", f.name) && c.On == model.Header && c.Name != "Host"
}

func (f *fetch) addPattern(c *model.Condition, value string) error {
	shape := shapes[f.method]
	if f.isList(*c) {
		shape = listShapes[f.method]
	} else if f.isParameter() {
		shape = parameterShapes[f.method]
		value = f.argument + "=" + value
	}

	dirWithoutPath := f.method == "dir" && c.On != model.Path
	domWithoutHost := f.method == "dom" && c.Name != "Host" && c.Name != "{sni}"
	switch {
	case c.On == model.Source:
		network, ok := convert.Network(value)
		c.Networks = append(c.Networks, network)
		if !ok {
			return fmt.Errorf("%q: expected an address or a network", value)
		}
		return nil
	case f.method == "reg" && !f.isParameter():
		globs, _ := convert.Globs(value)
		c.Patterns = append(c.Patterns, globs...)
		return nil
	case f.method == "dom" && c.On == model.Host: // it has no port
		shape = "%|%.*|*.%|*.%.*"
		value = strings.Trim(value, ".")
	case shape == "" || value == "" || dirWithoutPath || domWithoutHost:
		return fmt.Errorf("the proxy can't match like -m %s here", f.method)
	case f.method == "dir":
		value = strings.Trim(value, "/")
	case f.method == "dom":
		value = strings.Trim(value, ".")
	}

	for one := range strings.SplitSeq(shape, "|") {
		c.Patterns = append(c.Patterns, strings.Replace(one, "%", route.QuoteGlob(value), 1))
	}

	return nil
}

// matchRegex returns the choice for regular expressions that globs can't say.
func (f *fetch) matchRegex(c model.Condition, expressions []string) (choice, error) {
	list := f.isList(c)
	term := []model.Condition{}
	for _, text := range expressions {
		inner := strings.TrimSuffix(strings.TrimPrefix(text, "^"), "$")
		if list && strings.ContainsAny(strings.ReplaceAll(inner, "[^", ""), "^$") {
			return nil, errors.New("for a header that is a list, expected ^ and $ only at the ends")
		} else if list {
			text = strings.NewReplacer("[^", "[^", "^", "(?:^|, *)", `\$`, `\$`, "$", "(?: *,|$)").Replace(text)
		}

		re, err := route.CompileRegex(text, false)
		if err != nil {
			return nil, err
		}

		c.Patterns = append(c.Patterns, text)
		if c.On == model.Header && re.MatchString("") {
			term = []model.Condition{{On: model.Header, Name: c.Name}}
		}
	}

	c.Regex = true

	switch {
	case c.On == model.Header:
		c.On = model.Value
		c.Name = string(headerVariable(c.Name))
	case c.On == model.Host && f.withoutPort, c.On == model.Method, c.On == model.Query && !f.isParameter():
		c.On, c.Name = model.Value, "{"+string(c.On)+"}"
	case c.On != model.Path && c.On != model.Value:
		return nil, errors.New("globs can't say this regular expression")
	}

	return choice{append(term, c)}, nil
}
