package haproxy

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

var (
	// fetchSyntax has the groups name, way of matching, argument and converters.
	fetchSyntax = lazy.Compile(`^([\w.]+?)(?:_(beg|end|sub|dir|dom|reg))?(?:\(([^()]*)\))?((?:,lower|,host_only|,field\(1,:\)|,word\(1,:\))*)$`)
	// requestFetch matches the fetches that find nothing once the request has left.
	requestFetch = lazy.Compile(`^(path|url|base|query|cook|req\.(f?hdr|cook))`)
)

// fetched has what each fetch reads. The Name of a Value is its template.
var fetched = map[string]model.Condition{
	"path":        {On: model.Path},
	"method":      {On: model.Method},
	"query":       {On: model.Query},
	"src":         {On: model.Source},
	"hdr":         {On: model.Header},
	"req.hdr":     {On: model.Header},
	"req.fhdr":    {On: model.Header},
	"cook":        {On: model.Cookie},
	"req.cook":    {On: model.Cookie},
	"url":         {On: model.Value, Name: "{uri}"},
	"base":        {On: model.Value, Name: "{http_host}{path}"},
	"ssl_fc_sni":  {On: model.Value, Name: "{sni}"},
	"url_param":   {On: model.Query},
	"urlp":        {On: model.Query},
	"var":         {On: model.Value},
	"req.ssl_sni": {On: model.Host},
	"req_ssl_sni": {On: model.Host},
}

// withSuffix are the fetches that also have spellings such as path_beg.
const withSuffix = "path url base hdr cook urlp ssl_fc_sni"

// A fetch is the first word of a test.
type fetch struct {
	name, method, argument string
	lower, withoutPort     bool
}

func noCondition(word string) error { return fmt.Errorf("the proxy has no condition like %q", word) }

// test translates a fetch with its flags and patterns.
func (s scope) test(words []string) (choice, error) {
	if c, ok, err := s.special(words); ok {
		return c, err
	}

	m := fetchSyntax.FindStringSubmatch(at(words, 0))
	if m == nil {
		return nil, noCondition(at(words, 0))
	}

	f := fetch{m[1], m[2], m[3], strings.Contains(m[4], "lower"), strings.ReplaceAll(m[4], ",lower", "") != ""}
	c, ok := s.property(&f)
	if !ok {
		return nil, noCondition(words[0])
	} else if f.method != "" && m[4] != "" && !slices.Contains(words, "-m") {
		return nil, fmt.Errorf("HAProxy 2.6 forgets _%s before a converter: add -m %[1]s", f.method)
	}

	usual := "str"
	if c.On == model.Source {
		usual = "ip"
	}

	method, values, err := s.patterns(&c, cmp.Or(f.method, usual), words[1:])
	f.method = method

	switch {
	case err != nil:
		return nil, err
	case s.response && requestFetch.MatchString(f.name):
		return nil, nil
	case c.On == model.Source && method != usual:
		return nil, noCondition(words[0])
	case method == "found":
		return f.found(c)
	case len(values) == 0:
		return nil, errors.New("expected a pattern")
	}

	return f.match(c, values)
}

// property returns the condition of a fetch, still without patterns. It reports whether there is one in this scope.
func (s scope) property(f *fetch) (model.Condition, bool) {
	c, ok := fetched[f.name]
	ok = ok && (f.method == "" || has(withSuffix, f.name))
	isHost := c.On == model.Header && strings.EqualFold(f.argument, "Host")
	switch {
	case !ok, f.withoutPort && !isHost, f.lower && c.On == model.Source, s.response && f.name == "hdr":
		return c, false
	case !s.http && f.name == "ssl_fc_sni": // a TCP site has one name, whether TLS ends here or not
		return model.Condition{On: model.Host}, s.isTLS().always()
	case c.On == model.Host:
		return c, !s.http && s.isTLS() == nil
	case !s.http:
		return c, c.On == model.Source && f.argument == ""
	case f.withoutPort:
		return model.Condition{On: model.Host}, true
	case isHost:
		return model.Condition{On: model.Header, Name: "Host"}, true
	case c.On == model.Header || c.On == model.Cookie:
		c.Name = f.argument
		return c, httpguts.ValidHeaderFieldName(f.argument)
	case f.name == "var": // a client could hide the last value of a header, which HAProxy tests, behind another
		c.Name = string(s.variables[f.argument])
		return c, c.Name != "" && (s.response || !strings.Contains(c.Name, "{header."))
	}

	return c, f.isParameter() == httpguts.ValidHeaderFieldName(f.argument) && (f.argument == "" || f.isParameter())
}

func (f *fetch) isParameter() bool { return has("url_param urlp", f.name) }

// found translates -m found.
func (f *fetch) found(c model.Condition) (choice, error) {
	if f.isParameter() {
		f.method = "beg"
		return f.match(c, []string{""})
	} else if c.On == model.Cookie { // for HAProxy, NAME or a final NAME= is no cookie
		return choice{{cookieFollowedBy(c.Name, ".")}}, nil
	} else if c.On == model.Path || c.On == model.Method {
		return yes, nil
	} else if c.On == model.Host && f.withoutPort {
		c = model.Condition{On: model.Header, Name: "Host"}
	} else if c.On == model.Host {
		c = hasName
	}

	c.IgnoreCase = false
	return choice{{c}}, nil
}

// hasName holds for a TCP connection that begins with a ClientHello with a name.
var hasName = model.Condition{On: model.Host, Patterns: []string{"?*"}}

var (
	headerCount = lazy.Compile(`^(?:req\.f?)?(?:req\.)?hdr_cnt\(([\w-]+)\) (?:-m int )?(eq 0|0|lt 1|gt 0|ge 1)$`)
	helloType   = lazy.Compile(`^req[._]ssl_hello_type (eq )?1$`)
)

// special translates the tests that match no text, and reports whether this is one.
func (s scope) special(words []string) (_ choice, ok bool, err error) {
	text := strings.Join(words, " ")
	if c, ok := pending(words); ok {
		return choice{{c}}, true, nil
	}

	switch m := headerCount.FindStringSubmatch(text); {
	case text == "always_true", text == "req.proto_http" && s.http:
		return yes, true, nil
	case text == "always_false":
		return nil, true, nil
	case text == "ssl_fc":
		return s.isTLS(), true, nil
	case helloType.MatchString(text) && !s.http && s.isTLS() == nil:
		return choice{{hasName}}, true, nil
	case m != nil && s.http && !s.response:
		return choice{{{On: model.Header, Name: m[1], Not: m[2][0] != 'g'}}}, true, nil
	case at(words, 0) == "dst_port" && len(words) > 1 && s.port != 0:
		ports, err := numberRanges(strings.Fields(strings.TrimPrefix(text[len("dst_port "):], "eq ")), ":")
		if within(ports, int(s.port)) {
			return yes, true, nil
		}
		return nil, true, err
	}

	return nil, false, nil
}
