package site

import (
	"errors"
	"fmt"
	"net/netip"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/net/idna"

	"github.com/drover-lvs/drover/internal/agent/backup/served"
	"github.com/drover-lvs/drover/internal/config/keyword"
)

const hostAndPort = `\w[\w.-]*(:[1-9]\d{0,4})?`

// maxPersistence is the limit of persistence_timeout in keepalived.conf.
const maxPersistence = 31 * 24 * time.Hour

// These parse the values of the file, of flags and of answers. The values end up in the files of other programs, each
// with its own syntax, so they may have only characters that are plain in all of them.
var (
	ParseName        = matching(`[A-Za-z0-9][\w-]{0,62}`, `a name of up to 63 letters, digits, "-" and "_"`)
	ParseEmail       = matching(`\w[\w.+-]*@[A-Za-z0-9.-]+`, "an address such as admin@example.org")
	ParseDestination = matching(`\w[\w.@:/\[\]-]*`, "a destination for ssh, such as admin@host")
	parseURL         = matching(`https?://`+hostAndPort+`/?`, "a URL without the bucket, such as https://s3.example.org")
	parseRepository  = matching(`(ssh://([\w.@-]+@)?`+hostAndPort+`)?/[\w.@:/~%+=?&-]+|s3://\w[\w.-]*(/[\w.@:/~%+=?&-]*)?`, "a folder's absolute path, or a URL such as ssh://user@host/folder")
	ParsePath        = matching(`[^\x00-\x1f\x7f"\\]+`, "a path without control characters, double quotes and backslashes")
	ParseHTTPS       = OneOf("acme", "self-signed")
	ParseWebServer   = OneOf(Apache, Nginx, Drover)
	parseDirectory   = matching(`https://`+hostAndPort+`/[\w./-]*`, "a URL such as https://acme-staging-v02.api.letsencrypt.org/directory")
	parseHost        = matching(`\w[\w.-]*`, "a host such as smtp.example.org, with a blank before the port")
	parseLogin       = matching(`[^\x00-\x20\x7f"]+`, "a login without blanks and quotes")
	parseExtraName   = matching(`[a-z][a-z0-9]{0,19}`, "a name of up to 20 small letters and digits, such as wiki")
	parsePackage     = matching(`[a-z0-9][a-z0-9+.-]*[a-z0-9+]`, "the name of a Debian package, such as php-intl")
)

func matching(pattern, expected string) func(string) (string, error) {
	return func(text string) (string, error) {
		if ok, _ := regexp.MatchString(`^(?:`+pattern+`)$`, text); !ok {
			return "", fmt.Errorf("expected %s, not %q", expected, text)
		}
		return text, nil
	}
}

// OneOf returns a parser that accepts only the choices.
func OneOf[T ~string](choices ...T) func(string) (T, error) {
	return func(text string) (T, error) {
		if !slices.Contains(choices, T(text)) {
			last := len(choices) - 1
			return "", fmt.Errorf("expected %s or %s, not %q", join(choices[:last], ", "), choices[last], text)
		}
		return T(text), nil
	}
}

func join[T any](items []T, separator string) string {
	words := make([]string, len(items))
	for i, item := range items {
		words[i] = fmt.Sprint(item)
	}
	return strings.Join(words, separator)
}

// ParseAddress parses the IPv4 address of a machine or a VIP.
func ParseAddress(text string) (netip.Addr, error) {
	a, err := netip.ParseAddr(text)
	if err != nil || !a.Is4() || !a.IsGlobalUnicast() {
		return netip.Addr{}, fmt.Errorf("expected an IPv4 address such as 192.0.2.10, not %q", text)
	}
	return a, nil
}

func parseAddress6(text string) (netip.Addr, error) {
	a, err := netip.ParseAddr(text)
	if err != nil || a.Unmap().Is4() || a.Zone() != "" || !a.IsGlobalUnicast() {
		return netip.Addr{}, fmt.Errorf("expected an IPv6 address such as 2001:db8::100, not %q", text)
	}
	return a, nil
}

func parseClosed(text string) (bool, error) {
	_, err := OneOf("closed", "open")(text)
	return text == "closed", err
}

// ParseDomain returns a name in DNS as browsers send it: in lower case, with Punycode, and without a dot at its end.
func ParseDomain(text string) (string, error) {
	name, err := idna.New(idna.MapForLookup(), idna.VerifyDNSLength(true)).ToASCII(strings.TrimSuffix(text, "."))
	_, notAddress := netip.ParseAddr(name)
	if err != nil || notAddress == nil || strings.HasSuffix(name, ".") {
		return "", fmt.Errorf("expected a name such as www.example.org, not %q", text)
	}
	return name, nil
}

func parsePersistence(l *keyword.Line) (time.Duration, error) {
	d, err := l.Duration()
	if err == nil && d != 0 && (d < time.Second || d > maxPersistence) {
		return 0, errors.New("expected 0, or a time from 1 second to 31 days")
	}
	return d, err
}

func parseAppendOnly(text string) (*int, error) {
	days, err := served.ParseDays(text)
	if err != nil {
		return nil, fmt.Errorf("%w, not %q", err, text)
	}
	return &days, nil
}

// ParsePort parses a TCP port.
func ParsePort(text string) (uint16, error) {
	n, err := strconv.ParseUint(text, 10, 16)
	if err != nil || n == 0 {
		return 0, fmt.Errorf("expected a port from 1 to 65535, not %q", text)
	}
	return uint16(n), nil
}

func parseAbsolute(text string) (string, error) {
	if !path.IsAbs(text) {
		return "", fmt.Errorf("expected an absolute path, not %q", text)
	}
	return ParsePath(path.Clean(text))
}
