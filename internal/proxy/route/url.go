package route

import (
	"fmt"
	"net/url"
	"strings"
	"unicode"

	"golang.org/x/net/idna"
)

// wideDots replaces the dots that a Chinese or Japanese keyboard types, as browsers do (RFC 3490, Section 3.1).
var wideDots = strings.NewReplacer("。", ".", "．", ".", "｡", ".")

// browsers maps and normalizes a name as the WHATWG's URL Standard does, by UTS 46.
var browsers = idna.New(idna.MapForLookup(), idna.StrictDomainName(false), idna.CheckHyphens(false))

// ASCIIHost returns a typed host name as a client sends it: in lower case, and with xn-- for labels
// outside of ASCII. A port stays.
func ASCIIHost(name string) string {
	if IsASCII(name) {
		return strings.ToLower(name)
	}

	end := strings.IndexByte(name+":", ':')
	host, err := browsers.ToASCII(name[:end])
	if err != nil {
		host, _ = idna.Punycode.ToASCII(wideDots.Replace(strings.ToLower(name[:end]))) // a bad label stays, and matches no site
	}

	return host + name[end:]
}

// ValidIDN reports whether the labels outside of ASCII in a name or pattern can match. Punycode
// scrambles a wildcard's place.
func ValidIDN(name string) bool {
	for label := range strings.SplitSeq(wideDots.Replace(name), ".") {
		if _, err := browsers.ToASCII(label); !IsASCII(label) && (err != nil || isGlob(label)) {
			return false
		}
	}
	return true
}

// IsASCII reports whether a text has only ASCII characters.
func IsASCII(text string) bool {
	return !strings.ContainsFunc(text, func(c rune) bool { return c > unicode.MaxASCII })
}

// ParseURL returns the GET that a client sends for a typed URL. Without a scheme, that is http.
// Unlike url.Parse, it keeps the path and the query as they are, even if they are malformed.
func ParseURL(text string) (Request, error) {
	scheme, rest, found := strings.Cut(text, "://")
	if !found || strings.ContainsAny(scheme, "/?") {
		scheme = "http"
		rest = text
	}

	rest, _, _ = strings.Cut(rest, "#")

	rest, query, hasQuery := strings.Cut(rest, "?")
	host, path, _ := strings.Cut(rest, "/")
	r := Request{
		Scheme:     strings.ToLower(scheme),
		Method:     "GET",
		Path:       "/" + path,
		Query:      query,
		ForceQuery: hasQuery && query == "",
	}

	r.Host = ASCIIHost(host)

	u, err := url.Parse("//" + r.Host)
	isHTTP := r.Scheme == "http" || r.Scheme == "https"
	if err != nil || u.Hostname() == "" || u.User != nil || !isHTTP {
		return Request{}, fmt.Errorf("%q: expected a URL such as https://www.example.com/path", text)
	}

	return r, nil
}
