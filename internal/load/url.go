package load

import (
	"cmp"
	"errors"
	"fmt"
	"net/url"
	"regexp"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/text/redact"
)

// ParseURL parses the URL of a test. Its errors don't quote the URL, which may hold a password.
func ParseURL(text string) (*url.URL, error) {
	u, err := url.Parse(text)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	if !isHTTP || u.Hostname() == "" {
		return nil, errors.New("URL: expected http://HOST[:PORT]/PATH or https://HOST[:PORT]/PATH")
	}

	if n, err := strconv.ParseUint(Port(u), 10, 16); err != nil || n == 0 {
		return nil, fmt.Errorf("URL: port %s: expected 1 to 65535", u.Port())
	}

	return u, nil
}

// Port returns the URL's port, or its scheme's default port.
func Port(u *url.URL) string {
	if u.Scheme == "https" {
		return cmp.Or(u.Port(), "443")
	}
	return cmp.Or(u.Port(), "80")
}

// RedactURL hides the secrets in a URL. Unlike a URL within a line of text, its password may contain quotes.
func RedactURL(text string) string {
	password := regexp.MustCompile(`^((?:\w+:)?//[^/?#:]*:)[^/?#]+@`)
	return redact.URL(password.ReplaceAllString(text, "$1***@"))
}

// escapeQuery escapes blanks and bytes outside of ASCII, as a browser does. net/http does that only in the path, and a
// space would break the request line.
func escapeQuery(query string) string {
	var out strings.Builder
	for _, c := range []byte(query) {
		if c <= ' ' || c > '~' {
			fmt.Fprintf(&out, "%%%02X", c)
		} else {
			out.WriteByte(c)
		}
	}

	return out.String()
}
