package nginx

import (
	"errors"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/convert"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// module returns what the directives for the location's server begin with: proxy, grpc or fastcgi.
func (l *location) module() string { return strings.TrimSuffix(l.pass.name, "_pass") }

// pass translates a location that a server answers. It returns false if it can't.
func (sv *server) pass(l *location, s *scope, a *model.Actions) bool {
	set := &l.settings
	module := l.module()
	address, err := s.expand(l.pass.arg(0))
	if err == nil && module == "fastcgi" {
		err = sv.fastCGI(address, s, a)
	} else if err == nil {
		err = sv.proxy(address, s, a)
	}

	l.pass.Translate()
	if err != nil {
		l.pass.Close("%v", err)
		return false
	}

	a.Transfer = set.transfer(module)
	set.accelHeaders(module, a)
	set.hideHeaders(module, a)
	s.cache(module, a)
	sv.bypassAfterRewrite(s, a)

	return true
}

// splitByServer adds a rule for each value of the map that names a location's server. It reports false if no map does.
func (sv *server) splitByServer(s scope, r model.Rule) bool {
	head := serverVariable.FindStringSubmatch(s.at.pass.arg(0))
	if head == nil {
		return false
	}

	name := variableName(head[1])
	t, _ := s.value(name) // pass reports the error
	m := s.only(t)
	if m == nil ||
		strings.Contains(string(texts(model.Map{Cases: m.Cases, Default: m.Default})), "{1}") ||
		len(sv.rules) > convert.MaxRules {
		return false
	}

	var seen []model.Template
	for _, value := range s.values(s.need(t)) {
		text, rest := literal(value)
		if rest != "" || slices.Contains(seen, value) {
			if rest == "" {
				continue
			}
			s.at.pass.Close("expected fixed addresses in the map")
			break
		}

		own := s
		rule := r
		own.define(name, value)
		rule.When = append([]model.Condition{{On: model.Value, Name: string(t), Patterns: []string{route.QuoteGlob(text)}}}, r.When...)
		seen = append(seen, value)

		if text != "" {
			sv.content(s.at, own, rule)
		}
	}

	rest := model.Rule{At: r.At, When: r.When, Actions: fixed(500)}
	if s.at.pass.Closed {
		rest = convert.Forbidden(r.At, r.When)
	}

	s.at.pass.Translate()
	if s.at.pass.Closed || slices.Contains(seen, "") {
		sv.rules = append(sv.rules, rest)
	}

	return true
}

// A passURL is the argument of proxy_pass or grpc_pass.
type passURL struct {
	tls    bool
	target string // HOST[:PORT], unix:PATH or an upstream
	path   model.Template
}

func readURL(address model.Template, grpc bool) (u passURL, err error) {
	text, rest := literal(address)
	scheme, after, ok := strings.Cut(text, "://")
	if grpc && !ok {
		scheme = "grpc"
		after = text
	}

	scheme = strings.ToLower(scheme)
	if grpc {
		scheme = strings.Replace(scheme, "grpc", "http", 1)
	}

	path := ""
	if socket, ok := strings.CutPrefix(after, model.UnixPrefix); ok {
		socket, path, _ = strings.Cut(socket, ":")
		after = model.UnixPrefix + socket
	} else if i := strings.IndexAny(after, "/?"); i >= 0 {
		after, path = after[:i], after[i:]
	}

	u = passURL{scheme == "https", after, route.QuoteTemplate(path) + rest}
	isPath := path != "" || rest == "" || beginsPath.MatchString(string(rest))
	if scheme != "http" && scheme != "https" || !isPath || after == "" {
		return u, errors.New("expected http://HOST[:PORT][/PATH], whose host is fixed or comes from a map")
	}

	return u, nil
}

// host returns $proxy_host.
func (u passURL) host() string {
	switch {
	case strings.HasPrefix(u.target, model.UnixPrefix):
		return "localhost"
	case u.tls:
		return strings.TrimSuffix(u.target, ":443")
	}

	return strings.TrimSuffix(u.target, ":80")
}

func (sv *server) proxy(address model.Template, s *scope, a *model.Actions) error {
	l := s.at
	module := s.at.module()
	u, err := readURL(address, module == "grpc")
	if err != nil {
		return err
	}

	if a.Pool, err = s.pool(sv.poolKey(&l.settings, module, u.target, u.tls)); err != nil {
		return err
	}

	dynamic := strings.Contains(l.pass.arg(0), "$")
	path, _ := literal(u.path)
	switch {
	case u.path == "":
	case dynamic:
		err = sv.replacePath(u.path, s, a)
	case a.ReplacePrefix == nil && a.Rewrite == "" && l.text != path:
		a.ReplacePrefix = &model.Prefix{From: l.text, To: path, OneWay: true}
	}

	s.define("proxy_host", route.QuoteTemplate(u.host()))
	ownHost := s.requestHeaders(l.settings.lists[module+"_set_header"], a)

	standard := model.Prefix{From: l.pass.arg(0) + "/", To: "/"}
	if u.path != "" {
		standard = model.Prefix{From: l.pass.arg(0), To: l.text}
	}

	// A server that never sees the upstream's name can't put it into a Location.
	up := sv.upstreams[strings.ToLower(u.target)]
	unseen := ownHost &&
		up != nil &&
		!slices.ContainsFunc(up.Servers, func(s model.Server) bool { return s.Host == u.target && s.Port == 80 })
	if l.settings.lists["proxy_redirect"] == nil &&
		!dynamic &&
		!unseen &&
		module == "proxy" &&
		!strings.HasPrefix(u.target, model.UnixPrefix) {
		a.Locations = []model.Prefix{standard}
	}

	if module == "proxy" {
		sv.locations(s, standard, a)
		sv.requestBody(l)
	}

	return err
}

// replacePath translates the path of a URL with variables, which replaces the request's path and query.
func (sv *server) replacePath(path model.Template, s *scope, a *model.Actions) error {
	rewritten, hasQuery := strings.CutSuffix(string(a.Rewrite), "{query_suffix}")
	setsOwnQuery := !hasQuery && strings.Contains(rewritten, "?")
	switch {
	case a.Rewrite != "" && (s.vars["uri"] != "" || path == cleanPath+"{query_suffix}"):
	case a.Rewrite != "" && path == cleanPath && !setsOwnQuery:
		a.Rewrite = model.Template(rewritten)
	case a.Rewrite != "" && s.moves(path):
		return errors.New("after a rewrite with break, expected $uri or a path that does not depend on it")
	case path != "{original_uri}" || sv.movesPaths || a.Rewrite != "":
		a.RewriteForServer = a.Rewrite == ""
		a.Rewrite = asPath(s.need(path))
	}

	return nil
}

// locations translates the proxy_redirect lines.
func (sv *server) locations(s *scope, standard model.Prefix, a *model.Actions) {
	own := *s
	if !slices.ContainsFunc(sv.listens, func(l *listen) bool { return l.TLS != sv.listens[0].TLS }) &&
		len(sv.listens) > 0 {
		scheme := model.Template("http")
		if sv.listens[0].TLS {
			scheme = "https"
		}
		own.define("scheme", scheme)
	}

	for _, d := range s.at.settings.lists["proxy_redirect"] {
		from, err := own.expand(d.arg(0))
		to, bad := own.expand(ownOrigin.ReplaceAllString(d.arg(1), "/"))
		fromText, fromRest := literal(from)
		toText, toRest := literal(to)

		d.Translate()

		switch {
		case len(d.args) == 1 && d.arg(0) == "default":
			a.Locations = append(a.Locations, standard)
		case len(d.args) == 1:
		case errors.Join(err, bad) != nil || fromRest+toRest != "" || fromText == "" || toText == "" || fromText[0] == '~':
			d.Refuse("expected two prefixes, without regular expressions, and with variables only for the site's own origin")
		case fromText != toText:
			a.Locations = append(a.Locations, model.Prefix{From: fromText, To: toText})
		}
	}
}

// requestBody translates the lines that keep a request's body from the server. Only the question of
// an auth_request has none.
func (sv *server) requestBody(l *location) {
	d := l.settings.use("proxy_pass_request_body")
	if d.arg(0) != "off" {
		return
	}

	asked := false
	sv.block.walk(func(d *directive) {
		asked = asked || d.name == "auth_request" && strings.HasPrefix(d.arg(0), l.text)
	})

	if !asked && l.settings.internal == nil {
		d.Refuse("the proxy sends each request with its body")
	} else if l.settings.internal == nil {
		d.Note("a client's own request keeps its body")
	}
}

var (
	beginsPath     = lazy.Compile(`^\{(clean_path|original_uri|query_suffix|[1-9]|map\.group[^}]*)\}`)
	serverVariable = lazy.Compile(`^(?:\w+://)?(\$\{?\w+)`)
	ownOrigin      = lazy.Compile(`^\$scheme://\$(http_host|host(:\$server_port)?)/`)
)
