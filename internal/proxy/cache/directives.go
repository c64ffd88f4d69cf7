package cache

import (
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// longest caps each age and lifetime (RFC 9111, Section 1.2.2).
const longest = (1 << 31) * time.Second

// unset is the value of a time that no directive sets.
const unset time.Duration = -1

// directives holds a parsed Cache-Control header (RFC 9111, Section 5.2). A list of fields after private or no-cache is
// ignored, which makes both directives stricter.
type directives struct {
	noStore, noCache, private, public, mustUnderstand, mustRevalidate bool
	maxAge, sharedMaxAge                                              time.Duration
}

func parseDirectives(h message.Header, header string) directives {
	d := directives{maxAge: unset, sharedMaxAge: unset}
	for line := range h.Values(header) {
		for line != "" {
			var item string
			item, line = cutItem(line)
			name, value, _ := strings.Cut(item, "=")
			d.set(strings.ToLower(strings.TrimSpace(name)), value)
			d.setLaterLifetimes(item)
		}
	}

	return d
}

func (d *directives) set(name, value string) {
	switch name {
	case "no-store":
		d.noStore = true
	case "no-cache":
		d.noCache = true
	case "private":
		d.private = true
	case "public":
		d.public = true
	case "must-understand":
		d.mustUnderstand = true
	case "must-revalidate", "proxy-revalidate":
		d.mustRevalidate = true
	case "max-age":
		d.maxAge = shorter(d.maxAge, value)
	case "s-maxage":
		d.sharedMaxAge = shorter(d.sharedMaxAge, value)
	}

	// Servers write "private; max-age=60" and "max-age=0 no-store" too. What forbids sharing still counts.
	if item := name + "=" + strings.ToLower(value); !strings.Contains(item, `"`) {
		d.private = d.private || strings.Contains(item, "private")
		d.noStore = d.noStore || strings.Contains(item, "no-store")
		d.noCache = d.noCache || strings.Contains(item, "no-cache")
	}
}

// setLaterLifetimes finds a lifetime after a semicolon or a blank, as in "public; max-age=0".
func (d *directives) setLaterLifetimes(item string) {
	if strings.Contains(item, `"`) || !strings.ContainsAny(item, "; ") {
		return
	}

	for word := range strings.FieldsSeq(strings.ToLower(strings.ReplaceAll(item, ";", " "))) {
		if name, value, ok := strings.Cut(word, "="); ok && (name == "max-age" || name == "s-maxage") {
			d.set(name, value)
		}
	}
}

// cutItem splits a list at its first comma outside a quoted string. A quote that is not closed
// hides nothing: the rest of the list is one item without quotes.
func cutItem(list string) (item, rest string) {
	quoted := false
	for i := 0; i < len(list); i++ {
		switch {
		case quoted && list[i] == '\\':
			i++
		case list[i] == '"':
			quoted = !quoted
		case !quoted && list[i] == ',':
			return strings.TrimSpace(list[:i]), list[i+1:]
		}
	}

	if quoted {
		return strings.ReplaceAll(list, `"`, " "), ""
	}

	return strings.TrimSpace(list), ""
}

// shorter returns the lesser of a time and a directive's value. A malformed value is 0.
func shorter(old time.Duration, value string) time.Duration {
	d, _ := parseSeconds(strings.Trim(value, `"`))
	if old == unset {
		return d
	}
	return min(old, d)
}

func parseSeconds(text string) (time.Duration, bool) {
	if text == "" || strings.Trim(text, "0123456789") != "" {
		return 0, false
	}
	n, _ := strconv.ParseUint(text, 10, 32) // on overflow, the largest
	return min(time.Duration(n)*time.Second, longest), true
}
