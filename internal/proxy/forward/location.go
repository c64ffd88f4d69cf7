package forward

import (
	"net/url"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/route"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// rewriteLocation turns a server's redirect into the client's terms.
func (x *exchange) rewriteLocation(h *message.Header) {
	if x.actions.ReplacePrefix == nil && len(x.actions.Locations) == 0 {
		return
	}

	if location := h.Get("Location"); location != "" {
		h.Set("Location", x.publicLocation(location))
	}

	if parts := refresh.FindStringSubmatch(h.Get("Refresh")); parts != nil {
		h.Set("Refresh", parts[1]+x.publicLocation(parts[2]))
	}
}

// refresh splits a Refresh header before its URL.
var refresh = lazy.Compile(`(?i)^(.*?url=)(.+)`)

// publicLocation applies the first of the rule's Locations that matches, or else reverses replace_prefix.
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

	scheme, host, path, ok := x.splitLocation(location)
	if !ok {
		return location
	}

	origin := ""
	if scheme != "" {
		origin = scheme + "://" + host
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

	// The public prefix and the rest must be joined by exactly one slash.
	losesSlash := strings.HasSuffix(to, "/") && !strings.HasSuffix(from, "/")
	doublesSlash := to == "" && strings.HasSuffix(from, "/")
	if losesSlash || doublesSlash {
		from = strings.TrimSuffix(from, "/") + "/"
		rest = strings.TrimPrefix(rest, "/")
	}

	return origin + oneLeadingSlash(from+rest)
}

// splitLocation returns a location's scheme and host as the client must see them, and its path. A
// relative location has only a path. ok is false if the location may lead to another site.
func (x *exchange) splitLocation(location string) (scheme, host, path string, ok bool) {
	scheme, rest, hasScheme := strings.Cut(location, "://")
	absolute := hasScheme && (scheme == "http" || scheme == "https")
	if !absolute {
		return "", "", location, !strings.HasPrefix(location, "//")
	}

	host, _, _ = strings.Cut(rest, "/")
	path = rest[len(host):]

	switch route.HostName(host) {
	case route.HostName(x.Request.Host):
		return scheme, host, path, true
	case route.HostName(x.host), route.HostName(x.ServerName):
		return x.request.Scheme, x.Request.Host, path, true
	}

	return "", "", "", false
}

// knowsPrefix reports whether the server itself has put the public prefix into a path, as an
// application does that knows its public URL. It reports false if the server's own paths begin with
// that prefix too.
func (x *exchange) knowsPrefix(path, from, to string) bool {
	below := func(path string) bool {
		rest, ok := strings.CutPrefix(path, strings.TrimSuffix(from, "/"))
		return ok && (rest == "" || strings.Contains("/?#", rest[:1]))
	}

	return below(path) && !below(to) && !below(x.target)
}

func escapePath(path string) string { return (&url.URL{Path: path}).EscapedPath() }
