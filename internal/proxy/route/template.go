package route

import (
	"fmt"
	"net/netip"
	"net/textproto"
	"slices"
	"strconv"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Template is a compiled model.Template. The zero value expands to "".
type Template struct {
	parts []part
	local bool // it is a Location on this site
}

// A part is a literal text, or a variable. The text of the variable "header" is the header's name.
type part struct{ variable, text string }

// QuoteTemplate returns the template that expands to text.
func QuoteTemplate(text string) model.Template {
	return model.Template(strings.ReplaceAll(text, "{", "{{"))
}

// ParseTemplate compiles a template. It returns an error for an unknown variable or an unclosed brace.
func ParseTemplate(text model.Template) (Template, error) {
	var t Template
	for rest := string(text); rest != ""; {
		literal, after, found := strings.Cut(rest, "{")
		t.addText(literal)
		if !found {
			break
		}
		if rest, found = strings.CutPrefix(after, "{"); found {
			t.addText("{")
			continue
		}
		var name string
		if name, rest, found = strings.Cut(after, "}"); !found {
			return Template{}, fmt.Errorf("%q: expected } after {; write {{ for a brace", text)
		}
		p, err := parseVariable(name)
		if err != nil {
			return Template{}, err
		}
		t.parts = append(t.parts, p)
	}
	return t, nil
}

func parseVariable(name string) (part, error) {
	if header, ok := strings.CutPrefix(name, "header."); ok && httpguts.ValidHeaderFieldName(header) {
		return part{"header", textproto.CanonicalMIMEHeaderKey(header)}, nil
	}
	if slices.Contains(model.Variables, name) {
		return part{variable: name}, nil
	}
	if near := syntax.Nearest(name, model.Variables); near != "" {
		return part{}, fmt.Errorf("unknown variable {%s} (did you mean {%s}?)", name, near)
	}
	return part{}, fmt.Errorf("unknown variable {%s}; write {{ for a brace", name)
}

func (t *Template) addText(text string) {
	if last := len(t.parts) - 1; last >= 0 && t.parts[last].variable == "" {
		t.parts[last].text += text
	} else if text != "" {
		t.parts = append(t.parts, part{text: text})
	}
}

// markLocation keeps a Location that begins with the request's path on this site. A browser takes //example.net/ for
// another host.
func (t *Template) markLocation() {
	parts := t.parts
	if len(parts) > 0 && parts[0] == (part{text: "/"}) {
		parts = parts[1:]
	}
	t.local = len(parts) > 0 && parts[0].variable != ""
}

// Uses reports whether the template has the variable. "header" stands for all request headers.
func (t Template) Uses(variable string) bool {
	return slices.ContainsFunc(t.parts, func(p part) bool { return p.variable == variable })
}

// Is reports whether the template is the variable and nothing else.
func (t Template) Is(variable string) bool { return len(t.parts) == 1 && t.Uses(variable) }

// Expand returns the template's text for a request.
func (t Template) Expand(r *Request) string {
	var text string
	if len(t.parts) == 1 {
		text = t.parts[0].expand(r)
	} else {
		buffer := make([]byte, 0, 256)
		for _, p := range t.parts {
			buffer = append(buffer, p.expand(r)...)
		}
		text = string(buffer)
	}
	if t.local && len(text) > 1 && text[0] == '/' && (text[1] == '/' || text[1] == '\\') {
		text = "/" + strings.TrimLeft(text, `/\`)
	}
	return text
}

func (p part) expand(r *Request) string {
	switch p.variable {
	case "client_ip":
		return address(r.Client)
	case "client_port":
		return strconv.Itoa(int(r.Client.Port()))
	case "forwarded_for":
		return r.ForwardedFor
	case "header":
		return r.headerValue(p.text)
	case "host":
		if name := HostName(r.Host); strings.Contains(name, ":") {
			return "[" + name + "]"
		}
		return HostName(r.Host)
	case "http_host":
		return r.Host
	case "local_ip":
		return address(r.Local)
	case "local_port":
		return strconv.Itoa(int(r.Local.Port()))
	case "method":
		return r.Method
	case "path":
		return r.Path
	case "query":
		return r.Query
	case "query_suffix":
		if r.Query == "" {
			return ""
		}
		return "?" + r.Query
	case "request_id":
		return r.ID
	case "scheme":
		return r.Scheme
	case "uri":
		if r.Query == "" && !r.ForceQuery {
			return r.Path
		}
		return r.Path + "?" + r.Query
	}
	return p.text
}

// headerValue returns all values of a header as one.
func (r *Request) headerValue(name string) string {
	switch name {
	case "Host":
		return r.Host
	case "Cookie":
		return strings.Join(r.Header[name], "; ")
	}
	return strings.Join(r.Header[name], ", ")
}

func address(a netip.AddrPort) string {
	if !a.IsValid() {
		return ""
	}
	return a.Addr().Unmap().String()
}
