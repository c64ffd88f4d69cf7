package checker

import (
	"bufio"
	"crypto/md5" //nolint:gosec // keepalived's digests are MD5
	"encoding/hex"
	"errors"
	"fmt"
	"hash"
	"io"
	"net/http/httputil"
	"strconv"
	"strings"
	"time"
)

// Limits on the size of a response, in bytes.
const (
	maxHead  = 64 << 10
	maxMatch = 1 << 20  // a regular expression sees only this much of a body
	maxBody  = 64 << 20 // at most this much of a body is read and digested
)

// lingerTimeout is how long we wait for the server to close after it has sent Content-Length bytes.
const lingerTimeout = time.Second

// errNotHTTP is returned by readHead if the server speaks another protocol.
var errNotHTTP = errors.New("the answer is not HTTP")

// A head is the status line and the headers of an HTTP response.
type head struct {
	status  int
	length  int64 // the first valid Content-Length, or -1
	chunked bool
}

// readHead reads the status line and the headers. Like keepalived, it accepts malformed headers, because the small
// programs that answer checks often get them wrong.
func readHead(r *bufio.Reader) (head, error) {
	h := head{length: -1}
	for first := true; ; first = false {
		line, err := r.ReadString('\n')
		if err != nil {
			return h, err
		}

		line = strings.TrimRight(line, "\r\n")
		name, value, _ := strings.Cut(line, ":")
		value = strings.TrimSpace(value)
		switch {
		case first:
			if h.status, err = parseStatusLine(line); err != nil {
				return h, err
			}
		case line == "":
			return h, nil
		case strings.EqualFold(name, "Content-Length") && h.length < 0:
			if n, err := strconv.ParseInt(value, 10, 64); err == nil && n >= 0 {
				h.length = n
			}
		case strings.EqualFold(name, "Transfer-Encoding"):
			h.chunked = strings.EqualFold(value, "chunked")
		}
	}
}

// parseStatusLine returns the status code of "HTTP/1.1 200 OK" (RFC 9112, Section 4). The reason phrase is optional.
func parseStatusLine(line string) (int, error) {
	words := strings.Fields(line)
	if len(words) < 2 || !strings.HasPrefix(words[0], "HTTP/") || len(words[1]) != 3 {
		return 0, errNotHTTP
	}

	status, err := strconv.Atoi(words[1])
	if err != nil || status < 100 {
		return 0, errNotHTTP
	}

	return status, nil
}

// hasBody reports whether a response with this status has a body (RFC 9112, Section 6.3).
func (h *head) hasBody() bool { return h.status >= 200 && h.status != 204 && h.status != 304 }

// A body is an HTTP response's body in every form from which the configured MD5 digest may have
// been computed. A chunked body has two: keepalived digests it with its chunk headers, while early
// Drover digested only the decoded text.
type body struct {
	forms []form
	note  string // describes a wrong length; empty if the length is right
}

// A form is an HTTP body in one representation, with or without chunk headers. It holds the first bytes, and the MD5
// digest of the whole.
type form struct {
	sum  hash.Hash
	text []byte // up to maxMatch bytes
}

func newForm() *form { return &form{sum: md5.New()} } //nolint:gosec // see above

func (f *form) Write(p []byte) (int, error) {
	_, _ = f.sum.Write(p) // never fails (package hash)
	f.text = append(f.text, p[:min(len(p), maxMatch-len(f.text))]...)
	return len(p), nil
}

// digest returns the MD5 of the HTTP body, as 32 hexadecimal digits.
func (f *form) digest() string { return hex.EncodeToString(f.sum.Sum(nil)) }

// readLength reads a body that ends at Content-Length or with the stream, and reports whether it
// has read Content-Length bytes. As in keepalived, bytes beyond that length are not digested, but
// the check's regular expression sees them. The flag all asks for those bytes: readLength then
// reads on until the server closes, and calls abort if that takes longer than lingerTimeout.
func (h *head) readLength(r *bufio.Reader, all bool, abort func()) (b body, whole bool) {
	f := newForm()
	announced := int64(maxBody)
	if h.length >= 0 {
		announced = min(h.length, maxBody)
	}

	n, _ := io.Copy(f, io.LimitReader(r, announced)) // the caller checks stream.err
	whole = n == announced
	more := int64(r.Buffered())
	if whole && all && h.length >= 0 {
		defer time.AfterFunc(lingerTimeout, abort).Stop()
		rest := &form{sum: md5.New(), text: f.text} //nolint:gosec // this digest is unused
		more, _ = io.Copy(rest, io.LimitReader(r, maxMatch))
		f.text = rest.text
	}

	switch {
	case h.length < 0:
	case !whole:
		b.note = fmt.Sprintf("Content-Length is %d, the body has %d bytes", h.length, n)
	case more > 0 && h.length <= maxBody:
		b.note = fmt.Sprintf("Content-Length is %d, the body has more bytes", h.length)
	}

	b.forms = []form{*f}
	return b, whole
}

// readChunks reads a chunked body (RFC 9112, Section 7.1), and reports whether it was complete.
func readChunks(r io.Reader) (b body, whole bool) {
	raw, text := newForm(), newForm()
	stream := bufio.NewReader(io.TeeReader(io.LimitReader(r, maxBody), raw))
	_, err := io.Copy(text, httputil.NewChunkedReader(stream))
	whole = err == nil
	if whole {
		for line := "-"; strings.TrimRight(line, "\r\n") != "" && err == nil; { // trailers
			line, err = stream.ReadString('\n')
		}
	} else {
		b.note = "the body does not end as one in chunks does"
		_, _ = io.Copy(io.Discard, stream) // as above
	}

	b.forms = []form{*raw, *text}
	return b, whole
}

// A stream is a reader that remembers its first error.
type stream struct {
	io.Reader
	err error
}

func (s *stream) Read(p []byte) (n int, err error) {
	if s.err != nil {
		return 0, s.err
	}
	n, s.err = s.Reader.Read(p)
	return n, s.err
}
