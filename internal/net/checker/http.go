package checker

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/text/redact"
)

// httpProber runs HTTP_GET and SSL_GET. Each probe requests the URLs in turn, starting with the one that failed last.
// The server is up if all of them pass.
type httpProber struct {
	check   *Check
	first   int    // index of the URL to start with
	warning string // the first wrong body length in the last probe
}

func (a *httpProber) note() string { return a.warning }

func (a *httpProber) probe(ctx context.Context) (int, bool, error) {
	urls := a.check.HTTP.URLs
	a.warning = ""

	for i := range urls {
		at := (a.first + i) % len(urls)
		if err := a.probeURL(ctx, &urls[at]); err != nil {
			a.first = at
			if len(urls) > 1 {
				err = fmt.Errorf("%s: %w", redact.URL(urls[at].Path), err)
			}
			return 0, false, err
		}
	}

	a.first = 0
	return 0, false, nil
}

func (a *httpProber) probeURL(ctx context.Context, u *URL) error {
	status, body, err := a.check.get(ctx, u)
	if err != nil {
		return err
	}
	if body.note != "" && a.warning == "" {
		a.warning = redact.URL(u.Path) + ": " + body.note
	}

	return u.verify(status, body)
}

// verify returns an error if the response doesn't meet the URL's conditions.
func (u *URL) verify(status int, b body) error {
	wanted := u.Status
	if len(wanted) == 0 {
		wanted = []StatusRange{{200, 299}}
	}
	if !inRanges(wanted, status) {
		return fmt.Errorf("HTTP status %d, expected %s", status, rangesText(wanted))
	}
	if u.Digest != "" && !slices.ContainsFunc(b.forms, func(f form) bool { return f.digest() == u.Digest }) {
		return fmt.Errorf("the body's MD5 is %s, expected %s", b.forms[0].digest(), u.Digest)
	}

	if u.Regex != nil && !slices.ContainsFunc(b.forms, func(f form) bool { return u.Regex.accepts(f.text) }) {
		if u.Regex.Not {
			return fmt.Errorf("the body matches %q", u.Regex.Pattern)
		}
		return fmt.Errorf("the body does not match %q", u.Regex.Pattern)
	}

	return nil
}

func inRanges(ranges []StatusRange, status int) bool {
	for _, r := range ranges {
		if status >= r.From && status <= r.To {
			return true
		}
	}
	return false
}

func rangesText(ranges []StatusRange) string {
	var words []string
	for _, r := range ranges {
		words = append(words, r.String())
	}
	return strings.Join(words, " ")
}

func (r StatusRange) String() string {
	if r.From == r.To {
		return strconv.Itoa(r.From)
	}
	return fmt.Sprintf("%d-%d", r.From, r.To)
}

// get requests a page on a new connection.
func (c *Check) get(ctx context.Context, u *URL) (status int, b body, err error) {
	conn, err := c.dial(ctx, "tcp")
	if err != nil {
		return 0, b, err
	}
	defer func() { _ = closeAtOnce(conn) }()

	plain := net.Conn(conn)
	if c.Kind == KindSSL {
		if plain, err = c.secure(ctx, conn, c.HTTP.TLS, c.serverName(u)); err != nil {
			return 0, b, err
		}
	}

	timed, release := c.converse(ctx, plain)
	defer release()

	if _, err := io.WriteString(timed, c.request(u)); err != nil {
		return 0, b, err
	}

	answer := &stream{Reader: timed}
	limited := &io.LimitedReader{R: answer, N: maxHead}
	reader := bufio.NewReaderSize(limited, 4096)
	h, err := readHead(reader)
	switch {
	case err != nil && limited.N <= 0:
		return 0, b, fmt.Errorf("the answer's head is longer than %d bytes", maxHead)
	case err != nil:
		return 0, b, c.explain(err)
	}

	limited.N = 2 * maxBody // readLength and readChunks have their own limits
	b, err = c.readBody(reader, &h, answer, u, func() { conn.Close() })
	return h.status, b, err
}

// readBody reads the response's body. A body that is shorter or longer than announced is only noted, because keepalived
// checks whatever has arrived. A broken connection is an error, unless the body was already complete.
func (c *Check) readBody(r *bufio.Reader, h *head, s *stream, u *URL, abort func()) (b body, err error) {
	whole := false
	switch {
	case !h.hasBody(), c.HTTP.Request.skipsBody(u):
		return body{forms: []form{*newForm()}}, nil
	case h.chunked:
		b, whole = readChunks(r)
	default:
		closes := c.HTTP.Version != HTTP10K && c.HTTP.Version != HTTP11K
		b, whole = h.readLength(r, u.Regex != nil && closes, abort)
	}

	toleratedEOF := c.Kind == KindSSL && !c.HTTP.TLSCompliant && errors.Is(s.err, io.ErrUnexpectedEOF)
	if whole || s.err == nil || errors.Is(s.err, io.EOF) || toleratedEOF {
		return b, nil
	}

	return body{}, c.explain(s.err)
}

// request returns the check's own request, or else the same that keepalived sends.
func (c *Check) request(u *URL) string {
	version, connection := "1.0", ""
	switch c.HTTP.Version {
	case HTTP11:
		version, connection = "1.1", "Connection: close\r\n"
	case HTTP10C:
		connection = "Connection: close\r\n"
	case HTTP10K:
		connection = "Connection: keep-alive\r\n"
	case HTTP11K:
		version = "1.1"
		connection = "Connection: keep-alive\r\n"
	}

	host := c.virtualHost(u)
	if own := c.HTTP.Request; own != nil {
		return own.text(u.Path, version, host) + connection + "\r\n"
	}

	if host == "" && c.Socket != "" {
		host = "localhost"
	} else if host == "" {
		host = c.Addr.Addr().WithZone("").String()
		if c.Addr.Addr().Is6() {
			host = "[" + host + "]"
		}

		if port := c.Addr.Port(); c.Kind == KindHTTP && port != 80 || c.Kind == KindSSL && port != 443 {
			host += ":" + strconv.Itoa(int(port))
		}
	}

	return "GET " + u.Path + " HTTP/" + version + "\r\nUser-Agent: KeepAliveClient\r\n" + connection + "Host: " + host + "\r\n\r\n"
}

// skipsBody reports whether the status alone decides, as in HAProxy. r may be nil.
func (r *Request) skipsBody(u *URL) bool {
	return r != nil && (r.Method == "HEAD" || u.Regex == nil && u.Digest == "")
}

// text returns the request's lines, without the empty one at its end.
func (r *Request) text(path, version, host string) string {
	lines := append([]string{r.Method + " " + path + " HTTP/" + version}, r.Headers...)
	if host != "" {
		lines = append(lines, "Host: "+host)
	}
	if r.Method != "GET" && r.Method != "HEAD" {
		lines = append(lines, "Content-Length: 0")
	}

	return strings.Join(lines, "\r\n") + "\r\n"
}

func (c *Check) virtualHost(u *URL) string {
	if u.VirtualHost != "" {
		return u.VirtualHost
	}
	return c.HTTP.VirtualHost
}

// serverName returns the name to send as SNI, or "" for none.
func (c *Check) serverName(u *URL) string {
	switch {
	case !c.HTTP.SNI:
		return ""
	case c.HTTP.SNIName != "":
		return c.HTTP.SNIName
	}

	return c.virtualHost(u)
}

// Page requests one page. It returns the status and the body's MD5 in hexadecimal, the form that URL.Digest has.
func (c *Check) Page(ctx context.Context, u URL) (status int, digest string, err error) {
	status, b, err := c.get(ctx, &u)
	if err != nil {
		return status, "", err
	}
	return status, b.forms[0].digest(), nil
}
