package forward

import (
	"cmp"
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

// setByProxy reports whether the proxy alone decides a request header, as it says where the request ends.
func setByProxy(name string) bool {
	return name == "Content-Length" || name == "Expect" || name == "Trailer" || name == "Transfer-Encoding" ||
		name == "Connection" || name == "Upgrade"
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

func isPlainInName(c rune) bool {
	return uint32(c|0x20-'a') < 26 || c == '-' || uint32(c-'0') < 10
}

// passesUnusualName decides on a name with other characters. PHP and CGI read X_Forwarded_For and X.Forwarded.For as
// X-Forwarded-For, and a trusted proxy may have let those through.
func (x *exchange) passesUnusualName(name string) bool {
	if all := x.transfer().AllHeaders; all == nil || !*all {
		return false
	}

	twin := textproto.CanonicalMIMEHeaderKey(cgiName(name))
	return passesFrom(false, twin) &&
		!slices.ContainsFunc(x.actions.RequestEdits, func(e route.Edit) bool {
			return strings.EqualFold(cgiName(e.Name), twin)
		})
}

// cgiName replaces what CGI can't tell from a hyphen.
func cgiName(name string) string {
	return strings.Map(func(c rune) rune {
		if isPlainInName(c) {
			return c
		}
		return '-'
	}, name)
}

func passesFrom(trusted bool, name string) bool {
	switch name {
	case "Host", "X-Forwarded-For", "X-Forwarded-Proto":
		return false
	case "Proxy": // CGI makes it HTTP_PROXY, which many HTTP clients obey
		return false
	case "Forwarded", "X-Real-Ip":
		return trusted
	}

	return !hopByHop(name) && !setByProxy(name) && (trusted || !strings.HasPrefix(name, "X-Forwarded-"))
}

// prepare sets the host, the target and the headers that the server gets.
func (x *exchange) prepare(r *message.Request) {
	q := &x.request
	x.host = r.Host
	x.target = x.Request.Target
	x.fields = x.fields[:0]
	if x.actions.ReplacePrefix != nil || q.OriginalURI != "" || !strings.HasPrefix(x.target, "/") {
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
	if r.Host != "" && (!x.trusted || !r.Header.Has("X-Forwarded-Host")) {
		x.fields.Add("X-Forwarded-Host", r.Host)
	}
	x.editRequest()
}

func (x *exchange) editRequest() {
	for i := range x.actions.RequestEdits {
		edit := &x.actions.RequestEdits[i]
		if edit.Op != model.Add {
			x.fields.Del(edit.Name)
		}
		if edit.Op == model.Remove || setByProxy(edit.Name) {
			continue
		}

		switch value := fieldValue(edit.Value.Expand(&x.request)); {
		case edit.Name == "Host":
			x.host = cmp.Or(value, x.host)
		case value != "":
			x.fields = append(x.fields, message.Field{Name: edit.Name, Value: value, Spelling: edit.Spelling})
		}
	}
}

func (x *exchange) editResponse(h *message.Header, status int) {
	for i := range x.actions.ResponseEdits {
		edit := &x.actions.ResponseEdits[i]
		if edit.Name == "Content-Length" || edit.Name == "Transfer-Encoding" || edit.OnSuccess && status >= 400 {
			continue
		}

		value := fieldValue(edit.Value.Expand(&x.request)) // before the header goes, because the value may use it
		if edit.Op != model.Add {
			h.Del(edit.Name)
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

// namedByConnection returns the further headers that a message says are about its connection. It is nil for most.
func namedByConnection(h message.Header) (named map[string]bool) {
	for token := range h.Tokens("Connection") {
		if message.IsWord(token, "keep-alive") || message.IsWord(token, "close") {
			continue
		} else if named == nil {
			named = map[string]bool{}
		}
		named[textproto.CanonicalMIMEHeaderKey(token)] = true
	}

	return named
}
