package route

import (
	"net/url"
	"slices"
	"strings"
)

// A reading is one way to understand a raw path. The zero value is ours: decode, merge slashes, remove dot segments.
// Each bit is a way in which some server differs.
type reading uint8

const (
	dropParameters reading = 1 << iota // ";x" is no part of a segment, as in Tomcat
	backslashes                        // a backslash separates segments, as on Windows
	decodeLast                         // %2f and %2e take no part in removing dot segments
	keepSlashes                        // %2f takes no part in it, but %2e does, as in the WHATWG's URLs
	keepDots                           // ".." is a name, as in many routers
	mergeLast                          // ".." removes an empty segment, as in RFC 3986, Section 5.2.4
	cutPathInfo                        // what follows a PHP script's name is an argument
)

// isPlain reports whether all readings, apart from cutPathInfo, leave a raw path as it is.
func isPlain(raw string) bool {
	for i := 1; i < len(raw); i++ {
		switch raw[i] {
		case '%', ';', '\\', '#', 0:
			return false
		case '/', '.':
			if raw[i-1] == '/' {
				return false
			}
		}
	}

	return true
}

// CleanPath returns our reading of a raw path. It returns false for a path that servers can't be trusted with.
func CleanPath(raw string) (string, bool) {
	if raw == "*" {
		return raw, true
	}
	if !strings.HasPrefix(raw, "/") {
		return "", false
	}
	if isPlain(raw) {
		return raw, true
	}

	decoded, err := url.PathUnescape(raw)
	if err != nil || strings.Contains(decoded, "\x00") || strings.Contains(raw, "#") { // nginx ends the path at #
		return "", false
	}

	return removeDots(decoded, 0), true
}

// otherReadings returns the readings of a valid raw path that differ from clean.
func otherReadings(raw, clean string) (others []string) {
	if isPlain(raw) {
		if script := scriptOf(clean); script != clean {
			return []string{script}
		}
		return nil
	}

	possible := possibleReadings(raw)
	for r := possible; r != 0; r = (r - 1) & possible { // each subset
		if path := r.apply(raw); path != clean && !slices.Contains(others, path) {
			others = append(others, path)
		}
	}

	return others
}

// possibleReadings returns the bits that can make a difference to a raw path.
func possibleReadings(raw string) (r reading) {
	decoded := decode(raw)
	if strings.Contains(decoded, ";") {
		r |= dropParameters
	}
	if strings.Contains(decoded, `\`) {
		r |= backslashes
	}
	if strings.Contains(decoded, "/.") || strings.Contains(decoded, `\.`) {
		r |= keepDots | mergeLast
	}
	if decoded != raw && r != 0 {
		r |= decodeLast | keepSlashes
	}
	if indexFold(decoded, ".php") >= 0 {
		r |= cutPathInfo
	}

	return r
}

var (
	dotsOnly       = strings.NewReplacer("%2e", ".", "%2E", ".")
	backslashesToo = strings.NewReplacer(`\`, "/")
)

// apply returns the decoded path that a server with this reading sees.
func (r reading) apply(raw string) string {
	path := raw
	late := r&(decodeLast|keepSlashes) != 0
	switch {
	case !late:
		path = decode(raw)
	case r&keepSlashes != 0:
		path = dotsOnly.Replace(raw)
	}

	if r&backslashes != 0 {
		path = backslashesToo.Replace(path)
	}
	if r&dropParameters != 0 {
		path = withoutParameters(path)
	}

	if r&decodeLast != 0 && r&keepSlashes != 0 { // the spare combination: parameters go first, then all is decoded
		path = decode(path)
		late = false
	}

	path = removeDots(path, r)
	if late {
		path = removeDots(decode(path), keepDots)
	}
	if r&cutPathInfo != 0 {
		path = scriptOf(path)
	}

	return path
}

// decode resolves percent escapes. It returns a malformed text as it is.
func decode(text string) string {
	if decoded, err := url.PathUnescape(text); err == nil {
		return decoded
	}
	return text
}

func withoutParameters(path string) string {
	segments := strings.Split(path, "/")
	for i := range segments {
		segments[i], _, _ = strings.Cut(segments[i], ";")
	}
	return strings.Join(segments, "/")
}

// removeDots resolves the dot segments of a path and merges its slashes. A path that names a folder ends in a slash.
func removeDots(path string, r reading) string {
	if !strings.Contains(path, "/.") && !strings.Contains(path, "//") {
		return path
	}

	var kept []string
	folder := false
	for segment := range strings.SplitSeq(path[1:], "/") {
		dots := r&keepDots == 0 && (segment == "." || segment == "..")
		folder = dots || segment == ""
		switch {
		case dots && segment == "..":
			kept = kept[:max(0, len(kept)-1)]
		case !folder, segment == "" && r&mergeLast != 0:
			kept = append(kept, segment)
		}
	}

	kept = slices.DeleteFunc(kept, func(segment string) bool { return segment == "" })
	if folder {
		kept = append(kept, "")
	}

	return "/" + strings.Join(kept, "/")
}

// scriptOf returns a path up to the end of its first segment that names a PHP script, or else all of it.
func scriptOf(path string) string {
	if i := indexFold(path, ".php/"); i >= 0 {
		return path[:i+len(".php")]
	}
	return path
}

// indexFold is strings.Index for a part that begins with no letter. It ignores the case of ASCII letters.
func indexFold(text, part string) int {
	for i := 0; i+len(part) <= len(text); i++ {
		if text[i] == part[0] && equalFold(text[i:i+len(part)], part) {
			return i
		}
	}
	return -1
}
