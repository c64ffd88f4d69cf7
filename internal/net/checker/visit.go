package checker

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/url"
	"os"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

// A Visit is a client's request for one page. Unlike HTTP_GET, it fails unless the whole body arrives. It accepts any
// certificate.
type Visit struct {
	URL     string        `json:"url"`              // supplies the scheme, the host name and the path, but not the address
	Status  []StatusRange `json:"status,omitempty"` // empty means 200 to 299
	Regex   *Regex        `json:"regex,omitempty"`
	Timeout time.Duration `json:"timeout_ns"` // for each step that waits for the server
}

// The limits of a Visit.
const (
	VisitTimeout        = 3 * time.Second // the default
	LongestVisitTimeout = 30 * time.Second
	VisitSteps          = 4 // a whole visit may take this many timeouts
	longestURL          = 2000
)

// A Stage says how far a client's request has got.
type Stage string

// The values of Stage.
const (
	NotSent     Stage = "not_sent"
	Looped      Stage = "looped"  // the SYN came back to its sender
	NoSYNACK    Stage = "silent"  // no SYN-ACK
	SYNRefused  Stage = "refused" // a reset in place of the SYN-ACK
	Stalled     Stage = "stalled" // after the handshake
	Closed      Stage = "closed"  // before the response was complete
	Garbled     Stage = "garbled" // the response is not HTTP, or not TLS
	WrongStatus Stage = "status"
	WrongText   Stage = "text"
	Passed      Stage = "passed"
)

// Stages lists the values of Stage.
var Stages = []Stage{NotSent, Looped, NoSYNACK, SYNRefused, Stalled, Closed, Garbled, WrongStatus, WrongText, Passed}

// Responded reports whether the stage shows a server's response, which no filter or route can have made.
func (s Stage) Responded() bool {
	return s == Passed || s == WrongStatus || s == WrongText || s == Garbled
}

// Progress is the outcome of a Visit. It has nothing of the page's text.
type Progress struct {
	Stage  Stage `json:"stage"`
	Status int   `json:"status,omitempty"` // 0 if no head has arrived
	Bytes  int64 `json:"bytes,omitempty"`  // received, with the head
}

// Compile checks the settings, and must be called before Run.
func (v *Visit) Compile() error {
	u, err := url.Parse(encoded(v.URL))
	_, badEscape := errors.AsType[url.EscapeError](err)
	isHTTP := err == nil && (u.Scheme == "http" || u.Scheme == "https")
	switch {
	case len(encoded(v.URL)) > longestURL:
		return fmt.Errorf("expected a URL of at most %d bytes", longestURL)
	case !utf8.ValidString(v.URL) || strings.ContainsFunc(v.URL, func(c rune) bool { return c == ' ' || !unicode.IsPrint(c) }):
		return errors.New("expected a URL in UTF-8 without blanks: write %20 for a space")
	case badEscape:
		return errors.New("expected two hex digits after each %: write %25 for the sign itself")
	case !isHTTP || u.Hostname() == "":
		return errors.New("expected a URL such as http://www.example.com/")
	case encoded(u.Host) != u.Host:
		return errors.New("expected a host name in ASCII: write its xn-- form")
	case u.User != nil:
		return errors.New("expected a URL without a user name")
	case v.Port() == 0:
		return errors.New("expected a port from 1 to 65535")
	case v.Timeout <= 0 || v.Timeout > LongestVisitTimeout:
		return fmt.Errorf("expected a timeout of at most %v", LongestVisitTimeout)
	case v.Regex != nil:
		return v.Regex.Compile()
	}

	return nil
}

// Port returns the URL's port, or its scheme's. It returns 0 if the port is invalid.
func (v *Visit) Port() uint16 {
	u := v.parsed()
	if u.Port() == "" {
		return map[string]uint16{"http": 80, "https": 443}[u.Scheme]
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

// Run requests the page on an open connection, which the caller closes. Once ctx has ended, it begins no further step.
func (v *Visit) Run(ctx context.Context, conn net.Conn) Progress {
	u := v.parsed()
	wire := &visitConn{Conn: conn, timeout: v.Timeout, ended: ctx.Err}
	plain := io.ReadWriter(wire)
	if u.Scheme == "https" {
		plain = tls.Client(wire, (*TLS)(nil).config(u.Hostname()))
	}

	var p Progress
	_, err := io.WriteString(plain, "GET "+u.RequestURI()+" HTTP/1.1\r\nHost: "+u.Host+"\r\nUser-Agent: DroverClientCheck\r\nAccept: */*\r\nConnection: close\r\n\r\n")
	if err == nil {
		p = v.read(plain)
	}

	p.Bytes = wire.received

	switch {
	case p.Stage != "":
	case errors.Is(wire.err, os.ErrDeadlineExceeded):
		p.Stage = Stalled
	case wire.err != nil:
		p.Stage = Closed
	default:
		p.Stage = Garbled
	}

	return p
}

// read reads a response and judges it. It leaves the stage empty if the response is incomplete.
func (v *Visit) read(r io.Reader) Progress {
	answer := &stream{Reader: r}
	limited := &io.LimitedReader{R: answer, N: maxHead}

	reader := bufio.NewReader(limited)
	h, err := readHead(reader)
	for err == nil && h.status < 200 { // such as 103 Early Hints
		h, err = readHead(reader)
	}
	if err != nil {
		return Progress{}
	}

	limited.N = 2 * maxBody // readLength and readChunks have their own limits

	b := body{forms: []form{*newForm()}}
	whole := true
	switch {
	case !h.hasBody():
	case h.chunked:
		b, whole = readChunks(reader)
	default:
		b, whole = h.readLength(reader, false, nil)
		whole = whole || h.length < 0 && errors.Is(answer.err, io.EOF)
	}

	p := Progress{Status: h.status}
	switch {
	case (&URL{Status: v.Status}).verify(h.status, b) != nil:
		p.Stage = WrongStatus
	case !whole:
	case v.Regex != nil && !v.Regex.accepts(b.forms[len(b.forms)-1].text):
		p.Stage = WrongText
	default:
		p.Stage = Passed
	}

	return p
}

// A visitConn applies a timeout to each read and write, counts what arrives, and remembers the last error.
type visitConn struct {
	net.Conn
	timeout  time.Duration
	ended    func() error // reports that the whole visit is out of time
	received int64
	err      error
}

func (c *visitConn) Read(b []byte) (int, error) {
	n, err := c.step(c.Conn.Read, b)
	c.received += int64(n)
	return n, err
}

func (c *visitConn) Write(b []byte) (int, error) { return c.step(c.Conn.Write, b) }

func (c *visitConn) step(do func([]byte) (int, error), b []byte) (n int, err error) {
	err = c.SetDeadline(time.Now().Add(c.timeout))
	if c.ended() != nil {
		err = os.ErrDeadlineExceeded
	}
	if err == nil {
		n, err = do(b)
	}
	if err != nil {
		c.err = err
	}

	return n, err
}
