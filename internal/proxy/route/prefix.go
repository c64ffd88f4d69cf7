package route

import (
	"net/url"
	"strings"
)

// ServerPath returns the raw path to send to the server: the request's, with ReplacePrefix applied.
// The rest of the path keeps its escapes, unless it has dot segments. Only slashes that are not
// escaped are merged.
func (a *Actions) ServerPath(r *Request) string {
	if a.ReplacePrefix == nil {
		return r.Path
	}
	clean, _ := CleanPath(r.Path)
	path, _ := a.replacePrefix(r.Path, clean)
	return path
}

// replacePrefix returns the path for the server, and reports whether the prefix was replaced.
func (a *Actions) replacePrefix(raw, clean string) (string, bool) {
	from := a.ReplacePrefix.From
	if !strings.HasPrefix(clean, "/") || len(clean) < len(from) {
		return raw, false
	}

	if head := clean[:len(from)]; head != from && (!a.foldsPath || !equalFold(head, from)) {
		return raw, false
	}

	rest := raw
	local := a.Files != nil || a.TryFiles != nil // a file has one name, for the sake of its guards
	if decoded := decode(raw); decoded != clean && (local || removeDots(decoded, keepDots) != clean) {
		rest = (&url.URL{Path: clean}).EscapedPath()
	}

	path := a.ReplacePrefix.To + cutDecoded(removeDots(rest, keepDots), from)
	if !strings.HasPrefix(path, "/") {
		path = "/" + path
	}

	return path, true
}

// cutDecoded returns what follows a decoded prefix in a raw path. Within the prefix, escaped slashes merge too.
func cutDecoded(raw, prefix string) string {
	for i := range len(prefix) {
		for i > 0 && prefix[i-1] == '/' && beginsWithSlash(raw) {
			raw = cutByte(raw)
		}
		raw = cutByte(raw)
	}

	return raw
}

// beginsWithSlash reports whether a raw path, which must not be empty, begins with a plain or an escaped slash.
func beginsWithSlash(raw string) bool {
	return raw[0] == '/' || len(raw) >= 3 && equalFold(raw[:3], "%2f")
}

func cutByte(raw string) string {
	if raw[0] == '%' {
		return raw[3:]
	}
	return raw[1:]
}

// leavesPrefix reports whether a server could read the replaced path as one outside the new prefix. With /app replaced
// by /v1/, that is so for /app../x and /app/..;/x.
func (a *Actions) leavesPrefix(raw, clean string) bool {
	if !strings.Contains(clean, ".") {
		return false
	}

	path, replaced := a.replacePrefix(raw, clean)
	if !replaced || isPlain(path) {
		return false
	}

	return strings.Contains(withoutParameters(backslashesToo.Replace(decode(path)))+"/", "/../")
}
