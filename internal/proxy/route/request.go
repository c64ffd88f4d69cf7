package route

import (
	"net/netip"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A Request is what rules and templates can see of an HTTP request.
type Request struct {
	Listener       string // the Address of the listener that it came to
	Scheme, Method string
	Host           string // the Host header as it came
	Path, Query    string // as they came, without the question mark between them
	ForceQuery     bool   // a question mark came with an empty query

	Header        message.Header
	Client, Local netip.AddrPort

	ForwardedFor, ID string // only for the variables forwarded_for and request_id

	OriginalURI string // empty until the path or query changes
	Label       string // empty until the request is rerouted
	Protocol    string // such as HTTP/1.1
	SNI         string
	AuthHeader  message.Header // of the answer to an AuthRequest
	Script      Script
	TCP         bool // it is a connection for a site with TCP, and Host is its SNI

	// These are known once the response begins.
	ResponseHeader      *message.Header
	Server, CacheStatus string

	// These are headers as servers have sent them: of the last response, and of the last one that has led to a reroute.
	UpstreamHeader, PreviousHeader message.Header

	site   *Site // set by a lookup
	groups groups
}

// A Script is what a FastCGI request runs, for the variables document_root, real_root, script_name and path_info.
type Script struct{ Root, RealRoot, Name, PathInfo string }

// Cookie returns the value of the first cookie with this name.
func (r *Request) Cookie(name string) (string, bool) {
	cookies := cookieScanner{fields: r.Header}
	return cookies.next(name)
}

// laxCookie finds a cookie as nginx does: in any case, and also after a comma. The value keeps its quotes.
func (r *Request) laxCookie(name string) string {
	for line := range r.Header.Values("Cookie") {
		for pair := range strings.SplitSeq(line, ";") {
			for pair != "" {
				item, next, _ := strings.Cut(pair, ",")
				key, _, hasValue := strings.Cut(item, "=")
				if hasValue && message.IsWord(strings.Trim(key, " "), name) {
					return strings.TrimLeft(pair[len(key)+1:], " ")
				}

				pair = next
			}
		}
	}

	return ""
}

// A cookieScanner reads Cookie headers. Unlike net/http, it keeps values with odd characters, because servers do.
type cookieScanner struct {
	fields message.Header
	rest   string
}

// next returns the next value of a cookie, without its quotes.
func (c *cookieScanner) next(name string) (string, bool) {
	for c.rest != "" || len(c.fields) > 0 {
		if c.rest == "" {
			if c.fields[0].Name == "Cookie" {
				c.rest = c.fields[0].Value
			}
			c.fields = c.fields[1:]
			continue
		}

		var pair string
		pair, c.rest, _ = strings.Cut(c.rest, ";")

		key, value, _ := strings.Cut(pair, "=")
		if strings.TrimSpace(key) != name {
			continue
		}

		value = strings.TrimSpace(value)
		if len(value) >= 2 && value[0] == '"' && value[len(value)-1] == '"' {
			value = value[1 : len(value)-1]
		}

		return value, true
	}

	return "", false
}

// A view is a request with the values that a lookup derives from it.
type view struct {
	*Request
	host, path string
	client     netip.Addr
}
