package forward

import (
	"cmp"
	"net/http"
	"net/textproto"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/route"
)

// hopByHop reports whether a header is about one connection (RFC 9110, Section 7.6.1).
func hopByHop(name string) bool {
	switch name {
	case "Connection", "Keep-Alive", "Proxy-Connection", "Proxy-Authenticate", "Proxy-Authorization", "Te",
		"Transfer-Encoding", "Upgrade", "Http2-Settings":
		return true
	}
	return false
}

// setByProxy reports whether only the proxy may set a request header, because the header affects
// where the request ends.
func setByProxy(name string) bool {
	switch name {
	case "Content-Length", "Expect", "Trailer", "Transfer-Encoding", "Connection", "Upgrade":
		return true
	}
	return false
}

// isRangeOrCondition reports whether a request header can make a server send less than its whole response.
func isRangeOrCondition(name string) bool {
	return name == "Range" || strings.HasPrefix(name, "If-")
}

// passes reports whether a client's header or trailer goes on to the server.
func (x *exchange) passes(name string) bool {
	for _, c := range []byte(name) {
		if !isPlainInName(rune(c)) {
			return x.passesUnusualName(name)
		}
	}
	return passesFrom(x.trusted, name)
}

// isPlainInName reports whether c is an ASCII letter, a hyphen or a digit.
func isPlainInName(c rune) bool {
	lower := c | 0x20
	return ('a' <= lower && lower <= 'z') || c == '-' || ('0' <= c && c <= '9')
}

// passesUnusualName is passes for a name with more than letters, digits and hyphens. PHP and CGI read
// X_Forwarded_For and X.Forwarded.For as X-Forwarded-For. A trusted proxy may have let such a name
// through, so no peer counts as trusted here.
func (x *exchange) passesUnusualName(name string) bool {
	if !isOn(x.transfer().AllHeaders) {
		return false
	}

	twin := textproto.CanonicalMIMEHeaderKey(cgiName(name))
	if !passesFrom(false, twin) {
		return false
	}

	// The client must not forge a header that the rule edits, either.
	return !slices.ContainsFunc(x.actions.RequestEdits, func(e route.Edit) bool {
		return strings.EqualFold(cgiName(e.Name), twin)
	})
}

// cgiName puts a hyphen in place of each character that CGI can't distinguish from a hyphen.
func cgiName(name string) string {
	return strings.Map(func(c rune) rune {
		if isPlainInName(c) {
			return c
		}
		return '-'
	}, name)
}

// passesFrom reports whether a header with a plain name goes on to the server, from a peer that is trusted or not.
func passesFrom(trusted bool, name string) bool {
	switch name {
	case "Host", "X-Forwarded-For", "X-Forwarded-Proto": // prepare sets these headers
		return false
	case "Proxy": // CGI makes it HTTP_PROXY, which many HTTP clients obey
		return false
	case "Forwarded", "X-Real-Ip":
		return trusted
	}

	if hopByHop(name) || setByProxy(name) {
		return false
	}

	return trusted || !strings.HasPrefix(name, "X-Forwarded-")
}

// prepare sets the host, the target and the headers that the server gets.
func (x *exchange) prepare(r *message.Request) {
	q := cmp.Or(x.forServer, &x.request)
	x.host = r.Host
	x.target = x.Request.Target
	x.fields = x.fields[:0]

	// The target goes on byte for byte, unless a rule has changed it or it is not a path.
	rewritten := x.actions.ReplacePrefix != nil || q.OriginalURI != ""
	if rewritten || !strings.HasPrefix(x.target, "/") {
		x.target = x.actions.ServerPath(q)
		if q.Query != "" || q.ForceQuery {
			x.target += "?" + q.Query
		}
	}

	named := namedByConnection(r.Header)
	for i := range r.Header {
		if f := &r.Header[i]; x.passes(f.Name) && !named[f.Name] {
			x.fields = append(x.fields, *f)
		}
	}

	x.fields.Add("X-Forwarded-For", q.ForwardedFor)
	x.fields.Add("X-Forwarded-Proto", q.Scheme)

	if r.Host != "" {
		setByPeer := x.trusted && r.Header.Has("X-Forwarded-Host")
		if !setByPeer {
			x.fields.Add("X-Forwarded-Host", r.Host)
		}
	}

	x.editRequest()
}

// editRequest applies the rule's edits to the headers that the server gets.
func (x *exchange) editRequest() {
	for i := range x.actions.RequestEdits {
		edit := &x.actions.RequestEdits[i]
		if edit.Op != model.Add {
			x.fields.Del(edit.Name)
		}
		if edit.Op == model.Remove || setByProxy(edit.Name) {
			continue
		}

		value := fieldValue(edit.Value.Expand(&x.request))
		switch {
		case edit.Name == "Host":
			x.host = cmp.Or(value, x.host)
		case value != "":
			x.fields = append(x.fields, message.Field{Name: edit.Name, Value: value, Spelling: edit.Spelling})
		}
	}
}

// editResponse applies the rule's edits to a response's headers. No edit may change where the body ends.
func (x *exchange) editResponse(h *message.Header, status int) {
	for i := range x.actions.ResponseEdits {
		edit := &x.actions.ResponseEdits[i]
		if edit.Name == "Content-Length" || edit.Name == "Transfer-Encoding" {
			continue
		}
		if edit.OnSuccess && status >= http.StatusBadRequest {
			continue
		}

		// The value is expanded first, because it may use the header that it replaces.
		value := fieldValue(edit.Value.Expand(&x.request))
		if edit.Op != model.Add {
			h.Del(edit.Name)
		}

		// A block removes a file server's header so that the application's header counts.
		if edit.Op == model.Remove && !x.out.own {
			for inherited := range x.detour.spared.Values(edit.Name) {
				h.Add(edit.Name, inherited)
			}
		}

		if edit.Op != model.Remove && value != "" {
			*h = append(*h, message.Field{Name: edit.Name, Value: value, Spelling: edit.Spelling})
			for _, cookie := range edit.Value.MoreCookies(&x.request) {
				h.Add(edit.Name, cookie)
			}
		}
	}
}

// fieldValue replaces control characters with spaces.
func fieldValue(value string) string {
	if message.IsValue(value) {
		return value
	}

	return strings.Map(func(r rune) rune {
		if r < ' ' || r == 0x7f {
			return ' '
		}
		return r
	}, value)
}

// dropHopByHop removes a response's headers that are about the server's connection.
func dropHopByHop(h *message.Header) {
	named := namedByConnection(*h)
	h.DeleteFunc(func(name string) bool { return hopByHop(name) || named[name] })
}

// namedByConnection returns the headers that Connection declares as hop-by-hop. For most messages it returns nil.
func namedByConnection(h message.Header) (named map[string]bool) {
	for token := range h.Tokens("Connection") {
		if message.IsWord(token, "keep-alive") || message.IsWord(token, "close") {
			continue
		}

		if named == nil {
			named = map[string]bool{}
		}
		named[textproto.CanonicalMIMEHeaderKey(token)] = true
	}

	return named
}
