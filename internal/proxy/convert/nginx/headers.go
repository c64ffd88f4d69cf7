package nginx

import (
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// sentAnyway are the request headers that Drover sends without being told.
var sentAnyway = map[string]model.Template{
	"host":              "{http_host}",
	"x-forwarded-for":   "{forwarded_for}",
	"x-forwarded-proto": "{scheme}",
}

var (
	forwarding = lazy.Compile(`^(x-forwarded-.*|x-real-ip|forwarded)$`) // Drover takes these only from a trusted proxy
	lineBreaks = lazy.Compile(`\r?\n[ \t]+`)                            // that fold a header's value
)

// requestHeaders translates proxy_set_header lines. It reports whether they replace the default Host.
func (s *scope) requestHeaders(list []*directive, a *model.Actions) (ownHost bool) {
	seen := map[string]bool{}
	for _, d := range list {
		name := strings.ToLower(d.arg(0))
		d.Translate()

		if name == "connection" || name == "upgrade" {
			continue // Drover passes WebSocket upgrades by itself, and keepsConnections has read the rest
		}

		e, err := s.edit(d, model.Set)
		switch {
		case framing(name):
			if e.Value != "" {
				d.Note(ownFraming)
			}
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
		case sentAnyway[name] != e.Value:
			a.RequestHeaders = append(a.RequestHeaders, e)
		}

		seen[name] = true
		ownHost = ownHost || name == "host" && !strings.Contains(d.arg(1), "proxy_host")
	}

	if !seen["host"] {
		a.RequestHeaders = append(a.RequestHeaders, model.HeaderEdit{
			Op:    model.Set,
			Name:  "Host",
			Value: s.vars["proxy_host"],
		})
	}

	return ownHost
}

// hideHeaders translates the lines that say which of a server's headers the client gets.
func (s *settings) hideHeaders(module string, a *model.Actions) {
	for _, d := range s.lists[module+"_hide_header"] {
		d.Translate()

		switch {
		case framing(d.arg(0)) || !httpguts.ValidHeaderFieldName(d.arg(0)):
			d.Refuse("%q: expected the name of a header that may be removed", d.arg(0))
		case !s.namesHeader(module+"_pass_header", d.arg(0)):
			a.ResponseHeaders = append(a.ResponseHeaders, model.HeaderEdit{Op: model.Remove, Name: d.arg(0)})
		}
	}
}

// accelHeaders translates the lines that say which X-Accel headers nginx does not obey, and which the client gets.
func (s *settings) accelHeaders(module string, a *model.Actions) {
	a.AccelRedirect = new(true)

	for _, name := range model.AccelHeaders {
		if s.namesHeader(module+"_ignore_headers", name) {
			a.AccelIgnore = append(a.AccelIgnore, name)
		}

		if s.namesHeader(module+"_pass_header", name) {
			value := model.Template("{upstream." + name + "}")
			a.ResponseHeaders = append(a.ResponseHeaders, model.HeaderEdit{Op: model.Add, Name: name, Value: value})
		}
	}
}

// namesHeader reports whether one of a directive's lines has a header's name. The lines count as translated.
func (s *settings) namesHeader(directive, name string) (found bool) {
	for _, d := range s.lists[directive] {
		d.Translate()
		found = found || slices.ContainsFunc(d.args, func(arg string) bool { return strings.EqualFold(arg, name) })
	}
	return found
}
