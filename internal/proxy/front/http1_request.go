package front

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

var (
	errHTTP2   = errors.New("the client speaks HTTP/2")
	errVersion = errors.New("expected HTTP/1.0 or HTTP/1.1")
	errExpect  = errors.New("expected no other expectation than 100-continue")
)

// refusalStatus returns the status for an error of readHead, or 0 if the client has left or is silent.
func refusalStatus(err error) int {
	switch {
	case errors.Is(err, message.ErrTooLarge):
		return http.StatusRequestHeaderFieldsTooLarge
	case errors.Is(err, message.ErrEncoding):
		return http.StatusNotImplemented
	case errors.Is(err, errVersion):
		return http.StatusHTTPVersionNotSupported
	case errors.Is(err, errExpect):
		return http.StatusExpectationFailed
	case errors.As(err, new(message.SyntaxError)), errors.Is(err, io.ErrUnexpectedEOF):
		return http.StatusBadRequest
	}

	return 0
}

func syntaxError(what, text string) error {
	return message.SyntaxError(fmt.Sprintf("bad %s %.40q", what, text))
}

// readHead reads a request up to its body.
func (x *request1) readHead() error {
	c := x.conn
	r := &x.request

	head := message.Head{In: c.in, Text: &x.text, Bytes: c.server.settings.MaxHeader + headerSlack, Lines: maxFields}
	line, err := head.Line()
	if err != nil {
		return err
	}

	if line == prefaceLine && !c.served && c.tls == nil {
		return errHTTP2
	}

	if err := parseRequestLine(r, line); err != nil {
		return err
	}

	if err := head.Fields(&r.Header); err != nil {
		return err
	}

	if err := setHost(r); err != nil {
		return err
	}

	if err := x.readFraming(); err != nil {
		return err
	}

	if expect := r.Header.Get("Expect"); expect != "" {
		if !hasWord(expect, "100-continue") {
			return errExpect
		}
		x.mayContinue = r.Version == message.HTTP11 && r.ContentLength != 0
	}

	x.closeAfter = x.closeAfter || !keepsAlive(r)
	return nil
}

// setHost checks the Host header, and makes it the request's host unless the target has named a host.
func setHost(r *message.Request) error {
	host := r.Header.Get("Host")
	count := r.Header.Count("Host")

	missing := count == 0 && r.Version == message.HTTP11 && r.Method != http.MethodConnect
	if missing || count > 1 || !httpguts.ValidHostHeader(host) {
		return message.SyntaxError("expected one Host header with a host's name")
	}

	if r.Host == "" {
		r.Host = host
	}

	return nil
}

// keepsAlive reports whether another request may follow r on its connection.
func keepsAlive(r *message.Request) bool {
	persistent := r.Version == message.HTTP11 ||
		r.Header.HasToken("Connection", "keep-alive") ||
		hasWord(r.Header.Get("Connection"), "keep-alive")

	// The bytes that follow a CONNECT may be meant for the tunnel.
	return persistent && !r.Header.HasToken("Connection", "close") && r.Method != http.MethodConnect
}

// hasWord reports whether value contains word. Like net/http, it splits at commas and at blanks.
func hasWord(value, word string) bool {
	for other := range strings.FieldsFuncSeq(value, func(c rune) bool { return c == ',' || c == ' ' || c == '\t' }) {
		if message.IsWord(other, word) {
			return true
		}
	}
	return false
}

func parseRequestLine(r *message.Request, line string) (err error) {
	method, rest, _ := strings.Cut(line, " ")
	target, proto, _ := strings.Cut(rest, " ")
	major, minor, ok := http.ParseHTTPVersion(proto)
	switch {
	case !ok || !httpguts.ValidHeaderFieldName(method):
		return syntaxError("request line", line)
	case major != 1:
		return errVersion
	}

	r.Method = method
	r.Target = target
	r.Proto = proto
	r.Version = message.HTTP10 + message.Version(min(minor, 1))
	r.Host, err = hostOf(method, target)

	return err
}

// hostOf checks a request's target. It returns the target's host, which is empty for a path.
func hostOf(method, target string) (string, error) {
	if isPath(target) {
		return "", nil
	}

	// The target of a CONNECT is HOST:PORT, which parses as a URL only after a scheme.
	absolute := target
	if method == http.MethodConnect && !strings.HasPrefix(target, "/") {
		absolute = "http://" + target
	}

	u, err := url.ParseRequestURI(absolute)
	if err != nil {
		return "", syntaxError("target", target)
	}

	return u.Host, nil
}

// isPath reports whether a target is a path with valid percent escapes, and perhaps a query.
func isPath(target string) bool {
	if target == "" || target[0] != '/' {
		return false
	}
	if !message.IsValue(target) || strings.IndexByte(target, '\t') >= 0 {
		return false
	}

	path, _, _ := strings.Cut(target, "?")
	for {
		var escaped bool
		_, path, escaped = strings.Cut(path, "%")
		if !escaped {
			return true
		}

		if len(path) < 2 || !isHexDigit(path[0]) || !isHexDigit(path[1]) {
			return false
		}
	}
}

func isHexDigit(c byte) bool { return strings.IndexByte("0123456789abcdefABCDEF", c) >= 0 }

// readFraming finds where the request ends. If a proxy in front may disagree about that, the
// request is its connection's last (RFC 9112, Section 6.1).
func (x *request1) readFraming() error {
	r := &x.request

	// HTTP/1.0 has no transfer encodings, but the client may send an encoded body all the same.
	if r.Version == message.HTTP10 && r.Header.Has("Transfer-Encoding") {
		r.Header.Del("Transfer-Encoding")
		x.closeAfter = true
		x.lingers = true
	}

	chunked, err := r.Header.Chunked()
	if err != nil {
		return err
	}

	length, err := r.Header.Length()
	if err != nil {
		return err
	}

	r.ContentLength = max(length, 0)
	x.body = message.Body{In: x.conn.in, Left: r.ContentLength}

	if chunked {
		for name := range r.Header.Tokens("Trailer") {
			if isFramingHeader(http.CanonicalHeaderKey(name)) {
				return syntaxError("trailer", name)
			}
		}

		// The encoding overrides a length, but a proxy in front may have used the length.
		r.Header.Del("Content-Length")
		x.closeAfter = x.closeAfter || length >= 0

		r.ContentLength = -1
		x.body.Left = 0
		x.body.Chunked = true
	}

	x.bodyEnded = r.ContentLength == 0
	if !x.bodyEnded {
		r.Body = x
	}

	return nil
}

func isFramingHeader(name string) bool {
	return name == "Content-Length" || name == "Transfer-Encoding" || name == "Trailer"
}
