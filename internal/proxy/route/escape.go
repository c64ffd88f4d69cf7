package route

import (
	"bytes"
	"encoding/json"
	"html"
	"net/url"
	"slices"
	"strings"
)

// A context is a place in the text that a template makes. It decides how values are escaped.
type context uint8

const (
	inText context = iota
	inHTML
	inJSON // outside a string
	inJSONString
	inURL // before its path
	inPath
	inQuery
)

// contextOf returns the context at the start of a body with this media type.
func contextOf(mediaType string) context {
	switch media := strings.ToLower(mediaType); {
	case strings.Contains(media, "html"), strings.Contains(media, "xml"):
		return inHTML
	case strings.Contains(media, "json"):
		return inJSON
	}

	return inText
}

// after returns the context at the end of a text that begins in c.
func (c context) after(text []byte) context {
	switch {
	case c == inJSON || c == inJSONString:
		return c.afterJSON(text)
	case c < inURL:
		return c
	case bytes.ContainsRune(text, '?'):
		return inQuery
	}

	if scheme, rest, _ := bytes.Cut(text, []byte("//")); !bytes.ContainsRune(scheme, '/') {
		text = rest
	}
	if bytes.ContainsRune(text, '/') {
		return max(c, inPath)
	}

	return c
}

func (c context) afterJSON(text []byte) context {
	for i := 0; i < len(text); i++ {
		switch {
		case text[i] == '\\':
			i++
		case text[i] == '"' && c == inJSON:
			c = inJSONString
		case text[i] == '"':
			c = inJSON
		}
	}

	return c
}

// expandIn returns the part's text, escaped so that it stays one value in the context. A raw value is only
// encoded again for a URL, if the proxy has decoded it.
func (p part) expandIn(r *Request, c context, raw bool) string {
	raw = raw || p.raw
	if p.variable == "map" {
		return r.site.mapValue(p.text, r, c, raw)
	}

	switch text := p.expand(r); {
	case c == inText || p.variable == "":
		return text
	case c == inQuery && p.isDecoded(r.groups.of):
		return strings.ReplaceAll(url.QueryEscape(text), "%2F", "/")
	case c >= inURL && p.isDecoded(r.groups.of):
		return escapePath(text)
	case raw || !p.mayBreakOut(c, r.groups.of):
		return text
	case c == inQuery && p.variable == "group" && r.groups.isQuery(p.text):
		return text
	default:
		return c.escape(text)
	}
}

// isDecoded reports whether the proxy has decoded the part's value. subject is the text that groups are taken from.
func (p part) isDecoded(subject Template) bool {
	switch p.variable {
	case "clean_path", "script_name", "path_info", "user":
		return true
	}
	return p.variable == "group" && subject.Uses("clean_path")
}

// isSetByProxy reports whether a variable has no text of a visitor or a server.
func (p part) isSetByProxy() bool {
	switch p.variable {
	case "cache_status", "client_ip", "client_port", "local_ip", "local_port", "protocol", "request_id", "scheme":
		return true
	}
	return false
}

// mayBreakOut reports whether a variable could add more than one value in a context. A query is meant to do that.
func (p part) mayBreakOut(c context, subject Template) bool {
	switch {
	case p.variable == "", p.isSetByProxy() && c != inJSON:
		return false
	case c < inURL:
		return true
	case c == inURL || p.isDecoded(subject):
		return false
	case p.variable == "group" && subject.parts != nil:
		return slices.ContainsFunc(subject.parts, func(of part) bool { return of.mayBreakOut(c, Template{}) })
	case c == inPath:
		return p.variable == "header" || p.variable == "cookie" || p.variable == "parameter"
	}

	return p.variable != "query" && p.variable != "query_suffix" && p.variable != "parameter"
}

// escape keeps a text from ending its value. In a URL, the text may be encoded already, so % and + stay.
func (c context) escape(text string) string {
	switch c {
	case inHTML:
		return html.EscapeString(text)
	case inPath:
		return escapeIf(text, func(b byte) bool { return b == '?' || b == '#' })
	case inQuery:
		return escapeIf(text, func(b byte) bool { return b == '&' || b == ';' || b == '#' || b <= ' ' })
	}

	if c == inJSON && json.Valid([]byte(text)) {
		return text
	}

	var out strings.Builder
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false)
	_ = encoder.Encode(text) // every string can be encoded

	quoted := strings.TrimSuffix(out.String(), "\n")
	if c == inJSON {
		return quoted
	}

	return quoted[1 : len(quoted)-1]
}

// escapePath escapes the bytes that can't stand in a URL's path (RFC 3986, Section 3.3), and the
// semicolon, which Tomcat would take for the start of a parameter.
func escapePath(path string) string {
	return escapeIf(path, func(c byte) bool {
		return c <= ' ' || c >= 0x7f || strings.IndexByte("\"#%;<>?[\\]^`{|}", c) >= 0
	})
}

func escapeIf(text string, needs func(byte) bool) string {
	const digits = "0123456789ABCDEF"
	var out []byte
	for i := range len(text) {
		switch c := text[i]; {
		case needs(c) && out == nil:
			out = append([]byte(text[:i]), '%', digits[c>>4], digits[c&15])
		case needs(c):
			out = append(out, '%', digits[c>>4], digits[c&15])
		case out != nil:
			out = append(out, c)
		}
	}

	if out == nil {
		return text
	}

	return string(out)
}
