package checker

import (
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// A Visit is a client's request, in the protocol that its URL names. Unlike HTTP_GET, it fails unless the whole body of a
// page arrives.
type Visit struct {
	URL     string        `json:"url"`              // supplies the scheme, the host name and the path, but not the address
	Status  []StatusRange `json:"status,omitempty"` // empty means 200 to 299
	Regex   *Regex        `json:"regex,omitempty"`
	Timeout time.Duration `json:"timeout_ns"` // for each step that waits for the server

	// Verify has the visit check the certificate's chain, name and dates, as a browser does. Otherwise any passes.
	Verify bool   `json:"verify,omitempty"`
	CA     string `json:"ca,omitempty"` // PEM; it replaces the CAs of the machine that sends the request

	HELO     string `json:"helo_name,omitempty"` // for SMTP; empty means the sender's host name
	Type     string `json:"type,omitempty"`      // for DNS; empty means SOA
	Datagram *UDP   `json:"datagram,omitempty"`  // for UDP; nil sends random bytes, and accepts any reply
}

// A Scheme is the protocol of a Visit.
type Scheme string

// The values of Scheme.
const (
	SchemeHTTP  Scheme = "http"
	SchemeHTTPS Scheme = "https"
	SchemeTLS   Scheme = "tls"   // only the handshake, whatever protocol follows it
	SchemeMySQL Scheme = "mysql" // as MYSQL_CHECK without a login
	SchemeSMTP  Scheme = "smtp"  // as SMTP_CHECK
	SchemeDNS   Scheme = "dns"   // as DNS_CHECK, for the URL's host name; over UDP or TCP
	SchemeUDP   Scheme = "udp"   // as UDP_CHECK with require_reply
)

// defaultPorts has the port of each scheme. A URL for UDP must name its port.
var defaultPorts = map[Scheme]uint16{
	SchemeHTTP:  80,
	SchemeHTTPS: 443,
	SchemeTLS:   443,
	SchemeMySQL: 3306,
	SchemeSMTP:  25,
	SchemeDNS:   53,
	SchemeUDP:   0,
}

// IsHTTP reports whether a visit fetches a page.
func (s Scheme) IsHTTP() bool { return s == SchemeHTTP || s == SchemeHTTPS }

// OverTCP reports whether the protocol runs over TCP.
func (s Scheme) OverTCP() bool { return s != SchemeUDP }

// OverUDP reports whether the protocol runs over UDP.
func (s Scheme) OverUDP() bool { return s == SchemeUDP || s == SchemeDNS }

// The limits of a Visit.
const (
	VisitTimeout        = 3 * time.Second // the default
	LongestVisitTimeout = 30 * time.Second
	VisitSteps          = 4 // a whole visit may take this many timeouts
	longestURL          = 2000
	longestHostName     = 255
)

// smtpTimeout is the default for SMTP. Postfix's postscreen holds back its greeting for 6 s.
const smtpTimeout = 8 * time.Second

// NewVisit returns a visit with the defaults for its URL. It is not yet compiled.
func NewVisit(url string) Visit {
	v := Visit{URL: url, Timeout: VisitTimeout}
	if v.Scheme() == SchemeSMTP {
		v.Timeout = smtpTimeout
	}

	return v
}

// Compile checks the settings, and must be called before Run and RunUDP.
func (v *Visit) Compile() error {
	for _, step := range []func() error{v.compileURL, v.compileOptions, v.compileCA, v.compileDatagram} {
		if err := step(); err != nil {
			return err
		}
	}

	if v.Scheme() == SchemeDNS {
		if _, _, err := v.question().question(); err != nil {
			return fmt.Errorf("expected a name and a type for DNS: %w", err)
		}
	}

	if v.Regex != nil {
		return v.Regex.Compile()
	}

	return nil
}

func (v *Visit) compileURL() error {
	u, err := url.Parse(encoded(v.URL))
	_, badEscape := errors.AsType[url.EscapeError](err)
	_, knownScheme := defaultPorts[v.Scheme()]

	switch {
	case len(encoded(v.URL)) > longestURL:
		return fmt.Errorf("expected a URL of at most %d bytes", longestURL)
	case !isOneWord(v.URL):
		return errors.New("expected a URL in UTF-8 without blanks: write %20 for a space")
	case badEscape:
		return errors.New("expected two hex digits after each %: write %25 for the sign itself")
	case err != nil || u.Hostname() == "":
		return errors.New("expected a URL such as http://www.example.com/")
	case !knownScheme:
		return errors.New("expected a URL that begins with http, https, tls, mysql, smtp, dns or udp")
	case encoded(u.Host) != u.Host:
		return errors.New("expected a host name in ASCII: write its xn-- form")
	case u.User != nil:
		return errors.New("expected a URL without a user name")
	case v.Port() == 0:
		return errors.New("expected a port from 1 to 65535")
	case !v.Scheme().IsHTTP() && u.RequestURI() != "/":
		return fmt.Errorf("expected a URL without a path for %s", v.Scheme())
	}

	return nil
}

// compileOptions refuses an option of another protocol, which would otherwise seem to check something.
func (v *Visit) compileOptions() error {
	scheme := v.Scheme()
	switch {
	case v.Timeout <= 0 || v.Timeout > LongestVisitTimeout:
		return fmt.Errorf("expected a timeout of at most %v", LongestVisitTimeout)
	case scheme == SchemeMySQL && v.Timeout < leastMySQLTimeout:
		return fmt.Errorf("expected a timeout of at least %v, because MySQL blocks a client that keeps hanging up", leastMySQLTimeout)
	case (len(v.Status) > 0 || v.Regex != nil) && !scheme.IsHTTP():
		return errors.New("status_code and regex need a URL with http or https")
	case v.Verify && scheme != SchemeHTTPS && scheme != SchemeTLS:
		return errors.New("verify_certificate and ca need a URL with https or tls")
	case v.HELO != "" && scheme != SchemeSMTP:
		return errors.New("helo_name needs a URL with smtp")
	case !isOneWord(v.HELO) || len(v.HELO) > longestHostName:
		return errors.New("expected a host name for helo_name")
	case v.Type != "" && scheme != SchemeDNS:
		return errors.New("type needs a URL with dns")
	case v.Datagram != nil && scheme != SchemeUDP:
		return errors.New("payload and require_reply need a URL with udp")
	}

	return nil
}

func isOneWord(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(c rune) bool { return c == ' ' || !unicode.IsPrint(c) })
}

// Scheme returns the protocol that the URL names.
func (v *Visit) Scheme() Scheme { return Scheme(v.parsed().Scheme) }

// Port returns the URL's port, or its scheme's. It returns 0 if the port is invalid.
func (v *Visit) Port() uint16 {
	u := v.parsed()
	if u.Port() == "" {
		return defaultPorts[v.Scheme()]
	}

	port, err := strconv.ParseUint(u.Port(), 10, 16)
	if err != nil {
		return 0
	}

	return uint16(port)
}

// Host returns the URL's host name or address, without a port.
func (v *Visit) Host() string { return v.parsed().Hostname() }

func (v *Visit) parsed() *url.URL {
	u, err := url.Parse(encoded(v.URL))
	if err != nil {
		return &url.URL{}
	}
	return u
}

// encoded percent-encodes the bytes outside ASCII, as browsers do (RFC 3987, Section 3.1).
func encoded(text string) string {
	var out []byte
	for _, c := range []byte(text) {
		if c < utf8.RuneSelf {
			out = append(out, c)
		} else {
			out = fmt.Appendf(out, "%%%02X", c)
		}
	}

	return string(out)
}

// Limit returns the longest time that a whole visit may take, with its handshake.
func (v *Visit) Limit() time.Duration { return VisitSteps * v.Timeout }
