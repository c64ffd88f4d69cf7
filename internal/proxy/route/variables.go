package route

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

func (p part) expand(r *Request) string {
	switch p.variable {
	case "auth":
		return oneLine(r.AuthHeader, p.text)
	case "cache_status":
		return r.CacheStatus
	case "clean_path":
		path, _ := CleanPath(r.Path)
		return path
	case "client_ip":
		return address(r.Client)
	case "client_port":
		return strconv.Itoa(int(r.Client.Port()))
	case "cookie":
		if p.reading == laxly {
			return r.laxCookie(p.text)
		}
		value, _ := r.Cookie(p.text)
		return value
	case "document_root":
		return r.Script.Root
	case "forwarded_for":
		return r.ForwardedFor
	case "group":
		start, end := r.groups.bounds(p.text)
		return r.groups.text[start:end]
	case "header":
		return r.headerValue(p.text, p.reading)
	case "host":
		if name := HostName(r.Host); strings.Contains(name, ":") {
			return "[" + name + "]"
		}
		return HostName(r.Host)
	case "http_host":
		return r.Host
	case "label":
		return r.Label
	case "local_ip":
		return address(r.Local)
	case "local_port":
		return strconv.Itoa(int(r.Local.Port()))
	case "method":
		return r.Method
	case "original_uri":
		return r.Original()
	case "parameter":
		return r.parameter(p.text)
	case "path":
		return r.Path
	case "path_info":
		return r.Script.PathInfo
	case "previous":
		return serverValue(r.PreviousHeader, p.text)
	case "protocol":
		return r.Protocol
	case "query":
		return r.Query
	case "query_suffix":
		if r.Query == "" {
			return ""
		}
		return "?" + r.Query
	case "real_root":
		return r.Script.RealRoot
	case "request_id":
		return r.ID
	case "response":
		if r.ResponseHeader == nil {
			return ""
		}
		return oneLine(*r.ResponseHeader, p.text)
	case "scheme":
		return r.Scheme
	case "script_name":
		return r.Script.Name
	case "server":
		return r.Server
	case "sni":
		return r.SNI
	case "upstream":
		return serverValue(r.UpstreamHeader, p.text)
	case "uri":
		return r.uri()
	case "user":
		return r.user()
	}

	return p.text
}

// headerValue returns the first line of a header, the last element of its list, or by default all lines as one.
func (r *Request) headerValue(name, reading string) string {
	switch {
	case name == "Host":
		return r.Host
	case reading == firstLine:
		return r.Header.Get(name)
	case reading == lastInList:
		return lastElement(r.Header, name)
	case name == "Cookie":
		return r.Header.Join(name, "; ")
	}

	return r.Header.Join(name, ", ")
}

// lastElement returns what follows the last comma outside quotes, in the last line of a header.
func lastElement(h message.Header, name string) string {
	var line string
	for value := range h.Values(name) {
		line = value
	}

	start := 0
	quoted := false
	for i := 0; i < len(line); i++ {
		switch c := line[i]; {
		case quoted && c == '\\':
			i++
		case c == '"':
			quoted = !quoted
		case c == ',' && !quoted:
			start = i + 1
		}
	}

	return message.Trim(line[start:])
}

// oneLine returns the lines of a response's header as one. Cookies can't be joined, so the first
// stands for them, as in nginx.
func oneLine(h message.Header, name string) string {
	if name == "Set-Cookie" {
		return h.Get(name)
	}
	return h.Join(name, ", ")
}

// serverValue finds a server's header as nginx does: it takes the first line, and reads an underscore as a hyphen.
func serverValue(h message.Header, name string) string {
	name = strings.ReplaceAll(name, "_", "-")
	for i := range h {
		if message.IsWord(strings.ReplaceAll(h[i].Name, "_", "-"), name) {
			return h[i].Value
		}
	}

	return ""
}

// MoreCookies returns the cookies after the first, if the template is {auth.Set-Cookie}.
func (t Template) MoreCookies(r *Request) []string {
	if r.AuthHeader.Count("Set-Cookie") > 1 && t.Is("auth") && t.parts[0].text == "Set-Cookie" {
		return slices.Collect(r.AuthHeader.Values("Set-Cookie"))[1:]
	}
	return nil
}

func address(a netip.AddrPort) string {
	if !a.IsValid() {
		return ""
	}
	return a.Addr().Unmap().String()
}

func (r *Request) uri() string {
	if r.Query == "" && !r.ForceQuery {
		return r.Path
	}
	return r.Path + "?" + r.Query
}

// parameter returns the first value of a query's parameter, as it came. Like nginx, it ignores the case of the name.
func (r *Request) parameter(name string) string {
	for pair := range strings.SplitSeq(r.Query, "&") {
		if key, value, ok := strings.Cut(pair, "="); ok && strings.EqualFold(key, name) {
			return value
		}
	}
	return ""
}

// user returns the name that the client claims. Only the guard basic_auth checks it.
func (r *Request) user() string {
	name, _, _ := r.Credentials()
	return name
}
