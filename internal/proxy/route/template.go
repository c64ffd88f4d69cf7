package route

import (
	"fmt"
	"net/textproto"
	"slices"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/proxy/model"
)

// A Template is a compiled model.Template. The zero value expands to "".
type Template struct {
	parts   []part
	local   bool // it is a Location on this site
	context context
}

// A part is a literal text, or a variable. The text of a variable such as header.NAME is that name.
type part struct {
	variable, text string
	reading        string // empty for the usual one
	raw            bool
}

// The other readings of a variable, as they follow its name.
const (
	firstLine  = "first" // of a header, as in nginx
	lastInList = "last"  // of a header, as in HAProxy
	laxly      = "lax"   // of a cookie, as in nginx
)

var readings = map[string][]string{"header": {firstLine, lastInList}, "cookie": {laxly}}

// QuoteTemplate returns the template that expands to text.
func QuoteTemplate(text string) model.Template {
	return model.Template(strings.ReplaceAll(text, "{", "{{"))
}

// ParseTemplate compiles a template. It returns an error for an unknown variable or an unclosed brace.
func ParseTemplate(text model.Template) (Template, error) { return ParseTemplateWith(text, nil) }

// ParseURITemplate is ParseTemplate for a URL, or a path with its query. Values are escaped in it.
func ParseURITemplate(text model.Template) (Template, error) {
	t, err := ParseTemplate(text)
	t.context = inURL
	return t, err
}

// ParseTemplateWith is ParseTemplate with more variables, which the caller expands: see Parts. A
// name that ends in a dot stands for all that begin with it.
func ParseTemplateWith(text model.Template, extra []string) (Template, error) {
	var t Template
	for rest := string(text); rest != ""; {
		literal, after, found := strings.Cut(rest, "{")
		t.addText(literal)

		if !found {
			break
		}

		rest, found = strings.CutPrefix(after, "{")
		if found {
			t.addText("{")
			continue
		}

		var name string
		name, rest, found = strings.Cut(after, "}")
		if !found {
			return Template{}, fmt.Errorf("%q: expected } after {; write {{ for a brace", text)
		}

		p, err := parseVariable(name, extra)
		if err != nil {
			return Template{}, err
		}

		t.parts = append(t.parts, p)
	}

	return t, nil
}

// parseVariable reads NAME[:READING][:raw].
func parseVariable(text string, extra []string) (part, error) {
	text, raw := strings.CutSuffix(text, ":raw")
	kind, _, _ := strings.Cut(text, ".")

	name, reading, _ := strings.Cut(text, ":")
	if !slices.Contains(readings[kind], reading) {
		name = text // a parameter's name may have a colon
		reading = ""
	}

	p, err := parseName(name, extra)
	p.reading = reading
	p.raw = raw

	return p, err
}

func parseName(name string, extra []string) (part, error) {
	switch kind, own, _ := strings.Cut(name, "."); {
	case slices.Contains(model.Variables, name), slices.Contains(extra, name) && !strings.HasSuffix(name, "."):
		return part{variable: name}, nil
	case len(name) == 1 && '1' <= name[0] && name[0] <= '9':
		return part{variable: "group", text: name}, nil
	case kind == "query" && own != "":
		return part{variable: "parameter", text: own}, nil
	case !httpguts.ValidHeaderFieldName(own):
	case kind == "header", kind == "auth", kind == "response", kind == "upstream", kind == "previous", slices.Contains(extra, kind+"."):
		return part{variable: kind, text: textproto.CanonicalMIMEHeaderKey(own)}, nil
	case kind == "cookie", kind == "map":
		return part{variable: kind, text: own}, nil
	}

	if near := syntax.Nearest(name, slices.Concat(model.Variables, extra)); near != "" {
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

// Parts returns a template for each literal text and each variable.
func (t Template) Parts() (parts []Template) {
	for i := range t.parts {
		parts = append(parts, Template{parts: t.parts[i : i+1]})
	}
	return parts
}

// Variable describes one of Parts: "" and a literal text, or a variable and the name after its dot.
func (t Template) Variable() (variable, text string) { return t.parts[0].variable, t.parts[0].text }

// Is reports whether the template is the variable and nothing else.
func (t Template) Is(variable string) bool { return len(t.parts) == 1 && t.Uses(variable) }

// Expand returns the template's text for a request.
func (t Template) Expand(r *Request) string {
	text := t.expand(r, t.context, false)
	if t.local && isSchemeRelative(text) {
		text = "/" + strings.TrimLeft(text, `/\`)
	}
	return text
}

// isSchemeRelative reports whether a browser would read a path as //HOST. Browsers take a backslash for a slash.
func isSchemeRelative(text string) bool {
	return strings.HasPrefix(text, "//") || strings.HasPrefix(text, `/\`)
}

func (t Template) expand(r *Request, start context, raw bool) string {
	if len(t.parts) == 1 {
		return t.parts[0].expandIn(r, start, raw)
	}

	buffer := make([]byte, 0, 256)
	for _, p := range t.parts {
		buffer = append(buffer, p.expandIn(r, start.after(buffer), raw)...)
	}

	return string(buffer)
}
