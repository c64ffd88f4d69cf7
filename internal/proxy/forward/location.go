package forward

import (
	"net/url"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// rewriteLocation turns a server's redirect into the client's terms.
func (x *exchange) rewriteLocation(h *message.Header) {
	if x.actions.ReplacePrefix == nil && len(x.actions.Locations) == 0 {
		return
	}
	if location := h.Get("Location"); location != "" {
		h.Set("Location", x.publicLocation(location))
	}
}

func (x *exchange) publicLocation(location string) string {
	for _, p := range x.actions.Locations {
		if rest, ok := strings.CutPrefix(location, p.From); ok {
			if strings.HasPrefix(p.To, "//") {
				return p.To + rest
			}
			return oneLeadingSlash(p.To + rest)
		}
	}

	p := x.actions.ReplacePrefix
	if p == nil || p.OneWay {
		return location
	}

	origin := ""
	path := location
	if scheme, rest, ok := strings.Cut(location, "://"); ok && (scheme == "http" || scheme == "https") {
		host, _, _ := strings.Cut(rest, "/")
		path = rest[len(host):]

		switch route.HostName(host) {
		case route.HostName(x.Request.Host):
			origin = scheme + "://" + host
		case route.HostName(x.host), route.HostName(x.ServerName):
			origin = x.request.Scheme + "://" + x.Request.Host
		default:
			return location
		}
	} else if strings.HasPrefix(location, "//") {
		return location
	}

	from := escapePath(p.From)
	to := p.To
	rest, ok := strings.CutPrefix(path, to)
	if !ok || !strings.HasPrefix(path, "/") {
		return location
	}

	if x.knowsPrefix(path, from, to) {
		return origin + path
	}

	if strings.HasSuffix(to, "/") && !strings.HasSuffix(from, "/") || to == "" && strings.HasSuffix(from, "/") {
		from = strings.TrimSuffix(from, "/") + "/"
		rest = strings.TrimPrefix(rest, "/")
	}

	return origin + oneLeadingSlash(from+rest)
}

// knowsPrefix reports whether the server has put the public prefix into a path itself, as an application does that is
// told its public URL. It has not if its own paths begin in that way.
func (x *exchange) knowsPrefix(path, from, to string) bool {
	below := func(path string) bool {
		rest, ok := strings.CutPrefix(path, strings.TrimSuffix(from, "/"))
		return ok && (rest == "" || strings.Contains("/?#", rest[:1]))
	}
	return below(path) && !below(to) && !below(x.target)
}

func escapePath(path string) string { return (&url.URL{Path: path}).EscapedPath() }
