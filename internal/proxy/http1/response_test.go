package http1

import (
	"bufio"
	"bytes"
	"context"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// A script is a connection that reads from a Reader.
type script struct {
	net.Conn
	in io.Reader
}

func (s script) Read(p []byte) (int, error)    { return s.in.Read(p) }
func (script) SetReadDeadline(time.Time) error { return nil }

type message struct {
	Status          int
	Header, Trailer http.Header
	Body            string
}

func read(in io.Reader, method string) (*Conn, message, error) {
	c, m := new(Idle).NewConn(Key{}, script{in: in}), message{Header: http.Header{}}
	c.Begin(context.Background(), time.Minute, time.Minute)
	response, err := c.ReadResponse(method, m.Header)
	if err != nil {
		return c, m, err
	}
	body, err := io.ReadAll(c)
	m.Status, m.Body, m.Trailer = response.Status, string(body), c.Trailer()
	return c, m, err
}

// In these rows, | stands for CRLF. A good response is shown as its status, its body and the time that it may be kept.
var responses = []struct{ name, text, want string }{
	{"length", "HTTP/1.1 200 OK|content-length:  2 ||abc", "200 ab 4s"},
	{"the same length twice", "HTTP/1.1 200 OK|Content-Length: 1|Content-Length: 1||a", "200 a 4s"},
	{"chunks", "HTTP/1.1 200|Transfer-Encoding: Chunked||1;x=y|a|2|bc|0|Sum: 1||", "200 abc 4s"},
	{"until the end", "HTTP/1.1 200 OK||abc", "200 abc 0s"},
	{"HTTP/1.0", "HTTP/1.0 200 OK|Content-Length: 0||", "200  0s"},
	{"HTTP/1.0 kept", "HTTP/1.0 200 OK|Content-Length: 0|Connection: Keep-Alive|Keep-Alive: max=9, timeout=2||", "200  1.6s"},
	{"bare LF and a folded line", "HTTP/1.1 404 x\nConnection: a,\n close\nContent-Length: 0\n\n", "404  0s"},
	{"304", "HTTP/1.1 304 x|Content-Length: 5||", "304  4s"},
	{"204 with a length", "HTTP/1.1 204 x|Content-Length: 5||", "204  0s"},
	{"signed status", "HTTP/1.1 +20 OK||", `bad status line "HTTP/1.1 +20 OK"`},
	{"signed length", "HTTP/1.1 200 OK|Content-Length: +1||a", `bad Content-Length "+1"`},
	{"space before the colon", "HTTP/1.1 200 OK|Content-Length : 1||a", `bad header "Content-Length : 1"`},
	{"bare CR", "HTTP/1.1 200 OK|A: b\rC: d||", `bad header "A: b\rC: d"`},
	{"another coding", "HTTP/1.1 200 OK|Transfer-Encoding: gzip, chunked||", `bad Transfer-Encoding "gzip, chunked"`},
	{"chunks in HTTP/1.0", "HTTP/1.0 200 OK|Transfer-Encoding: chunked||0||", `bad Transfer-Encoding "chunked"`},
	{"cut body", "HTTP/1.1 200 OK|Content-Length: 2||a", "unexpected EOF"},
	{"cut after the last chunk", "HTTP/1.1 200 OK|Transfer-Encoding: chunked||0|", "unexpected EOF"},
}

func TestReadResponse(t *testing.T) {
	for _, row := range responses {
		t.Run(row.name, func(t *testing.T) {
			text := strings.ReplaceAll(row.text, "|", "\r\n")
			for _, in := range []io.Reader{strings.NewReader(text), iotest.OneByteReader(strings.NewReader(text))} {
				c, m, err := read(in, "GET")
				got := fmt.Sprint(m.Status, " ", m.Body, " ", c.keepAlive)
				if err != nil {
					got = err.Error()
				}
				if got != row.want {
					t.Errorf("got %q, want %q", got, row.want)
				}
			}
		})
	}
}

// FuzzResponse checks that net/http accepts every response that we accept, reads the same in it, and ends at the same byte.
func FuzzResponse(f *testing.F) {
	for _, row := range responses {
		f.Add([]byte(strings.ReplaceAll(row.text, "|", "\r\n")), false)
	}
	f.Fuzz(func(t *testing.T, text []byte, head bool) {
		method := map[bool]string{false: "GET", true: "HEAD"}[head]
		ours := bytes.NewReader(text)
		c, got, err := read(ours, method)
		if err != nil {
			return
		}
		theirs := bufio.NewReaderSize(bytes.NewReader(text), maxHead)
		response, err := http.ReadResponse(theirs, &http.Request{Method: method})
		if err != nil {
			if strings.Contains(err.Error(), "bad trailer key") { // an announcement, which we pass on unread
				return
			}
			t.Fatalf("net/http: %v", err)
		}
		body, err := io.ReadAll(response.Body)
		if err != nil {
			t.Fatalf("net/http: %v", err)
		}
		// net/http moves, drops or adds these headers, and lists trailers that were only announced.
		ignore := cmpopts.IgnoreMapEntries(func(name string, values []string) bool {
			return values == nil || strings.Contains(" Connection Transfer-Encoding Trailer Cache-Control ", " "+name+" ")
		})
		trim := cmp.Comparer(func(a, b []string) bool { // and keeps the space of an empty folded line
			return fmt.Sprint(len(a), strings.Fields(strings.Join(a, " , "))) == fmt.Sprint(len(b), strings.Fields(strings.Join(b, " , ")))
		})
		want := message{response.StatusCode, response.Header, response.Trailer, string(body)}
		for _, m := range []*message{&want, &got} {
			if m.Trailer == nil {
				m.Trailer = http.Header{}
			}
		}
		if diff := cmp.Diff(want, got, ignore, trim); diff != "" {
			t.Errorf("(-net/http +ours):\n%s", diff)
		}
		if rest, _ := io.ReadAll(theirs); len(rest) != ours.Len()+c.Buffered() {
			t.Errorf("net/http leaves %d bytes, and we leave %d", len(rest), ours.Len()+c.Buffered())
		}
	})
}
