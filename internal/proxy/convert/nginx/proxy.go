package nginx

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// proxy translates the proxy_pass or grpc_pass of a location. It returns false if it can't.
func (sv *server) proxy(l *location, a *model.Actions) bool {
	if err := sv.pass(l, a); err != nil {
		l.pass.Close("%v", err)
		return false
	}
	l.pass.Translate()
	if l.try != nil {
		l.try.Close("Drover can't choose between a file and a server")
	}
	return l.try == nil
}

func (sv *server) pass(l *location, a *model.Actions) (err error) {
	s := l.settings
	url := variable.ReplaceAllStringFunc(l.pass.arg(0), func(name string) string { return cmp.Or(s.vars[variableName(name)], name) })
	url, whole := strings.CutSuffix(url, "$request_uri")
	dynamic := strings.Contains(l.pass.arg(0), "$")
	rewritten := a.ReplacePrefix != nil
	module := strings.TrimSuffix(l.pass.name, "_pass")
	list := module + "_set_header"
	if module == "grpc" {
		url = "http" + strings.TrimPrefix(url, "grpc")
		if !strings.Contains(url, "://") {
			url = "http://" + url[len("http"):]
		}
	}
	scheme, rest, _ := strings.Cut(url, "://")
	scheme = strings.ToLower(scheme)
	target, path, hasPath := strings.Cut(rest, "/")
	if socket, ok := strings.CutPrefix(rest, "unix:"); ok {
		socket, path, _ = strings.Cut(socket, ":")
		target = "unix:" + socket
		path, hasPath = strings.CutPrefix(path, "/")
	}
	switch {
	case scheme != "http" && scheme != "https" || strings.ContainsAny(url, "$?"):
		return errors.New("expected http://HOST[:PORT][/PATH], without variables")
	case hasPath && (dynamic || l.kind == "~") || whole && a.ReplacePrefix != nil:
		return errors.New("the proxy can replace only a prefix of the path")
	case hasPath && a.ReplacePrefix == nil && l.text != "/"+path:
		a.ReplacePrefix = &model.Prefix{From: l.text, To: "/" + path, OneWay: true}
	}
	key := sv.poolKey(&s, module, target, scheme == "https")
	if a.Pool, err = sv.pool(key); err != nil {
		return err
	}
	a.Transfer = s.transfer(module)
	host := strings.TrimSuffix(target, ":80")
	if key.tls {
		host = strings.TrimSuffix(target, ":443")
	}
	if strings.HasPrefix(target, "unix:") {
		host = "localhost"
	}
	s.vars = maps.Clone(s.vars)
	s.vars["proxy_host"] = string(route.QuoteTemplate(host))
	ownHost := s.requestHeaders(s.lists[list], a)
	for _, d := range s.lists[list] {
		if rewritten && slices.ContainsFunc(variable.FindAllString(d.arg(1), -1), func(name string) bool { return variableName(name) == "uri" }) {
			d.Refuse("the proxy has no variable for the path after a rewrite")
		}
	}
	for _, d := range s.lists["proxy_hide_header"] {
		if d.Translate(); framing(d.arg(0)) || !httpguts.ValidHeaderFieldName(d.arg(0)) {
			d.Refuse("%q: expected the name of a header that may be removed", d.arg(0))
			continue
		}
		a.ResponseHeaders = append(a.ResponseHeaders, model.HeaderEdit{Op: model.Remove, Name: d.arg(0)})
	}
	standard := model.Prefix{From: url + "/", To: "/"}
	if hasPath {
		standard = model.Prefix{From: url, To: l.text}
	}
	// A server that never sees the upstream's name can't put it into a Location.
	u := sv.upstreams[strings.ToLower(target)]
	unseen := ownHost && u != nil && !slices.ContainsFunc(u.Servers, func(s model.Server) bool { return s.Host == target && s.Port == 80 })
	if s.lists["proxy_redirect"] == nil && !dynamic && !unseen && module != "grpc" {
		a.Locations = []model.Prefix{standard}
	}
	redirects(s.lists["proxy_redirect"], standard, a)
	return nil
}

func redirects(list []*directive, standard model.Prefix, a *model.Actions) {
	for _, d := range list {
		switch d.Translate(); {
		case d.arg(0) == "off":
		case d.arg(0) == "default":
			a.Locations = append(a.Locations, standard)
		case len(d.args) != 2 || strings.ContainsAny(d.arg(0)+d.arg(1), "$~") || slices.Contains(d.args, ""):
			d.Refuse("expected two prefixes, without variables or regular expressions")
		default:
			a.Locations = append(a.Locations, model.Prefix{From: d.arg(0), To: d.arg(1)})
		}
	}
}

// builtIn are the request headers that Drover sends without being told.
var builtIn = map[string]model.Template{"host": "{http_host}", "x-forwarded-for": "{forwarded_for}", "x-forwarded-proto": "{scheme}"}

// forwarding are the request headers that Drover takes only from a trusted proxy.
var forwarding = lazy.Compile(`^(x-forwarded-.*|x-real-ip|forwarded)$`)

// requestHeaders translates proxy_set_header lines. It reports whether they replace the default Host.
func (s *settings) requestHeaders(list []*directive, a *model.Actions) (ownHost bool) {
	seen := map[string]bool{}
	for _, d := range list {
		name := strings.ToLower(d.arg(0))
		e, err := s.edit(d, model.Set)
		switch {
		case name == "connection" || name == "upgrade":
			d.Note("Drover passes WebSocket upgrades by itself")
		case framing(name):
			d.Note("Drover says itself where a message ends")
		case err != nil && e.Name != "" && name != "host":
			d.Refuse("%v; the header is removed", err) // or a client could supply what the server trusts
			a.RequestHeaders = append(a.RequestHeaders, model.HeaderEdit{Op: model.Remove, Name: e.Name})
		case err != nil:
			d.Refuse("%v", err)
		case e.Value == "":
			a.RequestHeaders = append(a.RequestHeaders, model.HeaderEdit{Op: model.Remove, Name: e.Name})
		case strings.EqualFold(string(e.Value), "{header."+name+"}") && !forwarding.MatchString(name):
		case seen[name]:
			e.Op = model.Add
			fallthrough
		case builtIn[name] != e.Value:
			a.RequestHeaders = append(a.RequestHeaders, e)
		}
		d.Translate()
		seen[name] = true
		ownHost = ownHost || name == "host" && !strings.Contains(d.arg(1), "proxy_host")
	}
	if !seen["host"] {
		a.RequestHeaders = append(a.RequestHeaders, model.HeaderEdit{Op: model.Set, Name: "Host", Value: model.Template(s.vars["proxy_host"])})
	}
	return ownHost
}

func framing(name string) bool {
	return strings.EqualFold(name, "Content-Length") || strings.EqualFold(name, "Transfer-Encoding")
}

// edit translates a header and its value. With an error, the edit has a name if that is valid.
func (s *settings) edit(d *directive, op model.HeaderOp) (e model.HeaderEdit, err error) {
	if len(d.args) < 2 || !httpguts.ValidHeaderFieldName(d.arg(0)) {
		return e, fmt.Errorf("%q: expected a header's name, and a value", d.arg(0))
	}
	e = model.HeaderEdit{Op: op, Name: d.arg(0)}
	e.Value, err = template(d.arg(1), s.vars)
	return e, err
}
