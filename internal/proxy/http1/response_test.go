package http1

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A script is a connection that reads from a Reader.
type script struct {
	net.Conn
	in io.Reader
}

func (s script) Read(p []byte) (int, error)    { return s.in.Read(p) }
func (script) SetReadDeadline(time.Time) error { return nil }

type received struct {
	Status          int
	Header, Trailer http.Header
	Body            string
}

func read(in io.Reader, method string) (*Conn, received, error) {
	c := new(Idle).NewConn(Key{}, script{in: in})
	m := received{}
	c.Begin(context.Background(), time.Minute, time.Minute)

	var h message.Header
	response, err := c.ReadResponse(method, &h, new(message.Text))
	m.Header = h.Map()
	if err != nil {
		return c, m, err
	}

	body, err := io.ReadAll(c)
	m.Status = response.Status
	m.Body = string(body)
	m.Trailer = c.Trailer().Map()

	return c, m, err
}

const chunked = "HTTP/1.1 200 OK|Connection: close|Transfer-Encoding: chunked||"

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
	{"two blanks before the status", "HTTP/1.1  200 OK||", "200  0s"},
	{"no blank after the status", "HTTP/1.1 200OK||", "200  0s"},
	{"a line without a colon", "HTTP/1.1 200 OK|stray||", "200  0s"},
	{"no coding", "HTTP/1.1 200 OK|Transfer-Encoding: identity||a", "200 a 0s"},
	{"a later version", "HTTP/2.0 200 OK|Content-Length: 1||a", "200 a 4s"},
	{"two CRs", "HTTP/1.1 200 OK|Content-Length: 1\r||a", "200 a 4s"},
	{"bare LF around a chunk", chunked + "1\na\n0\n\n", "200 a 0s"},
	{"bare LF after a chunk", chunked + "1|a\n0||", "200 a 0s"},
	{"bare LF in trailers", chunked + "0|A: b\n\n", "200  0s"},
	{"a control byte in a value", "HTTP/1.1 200 OK|Set-Cookie: a=b\x01c||", "200  0s"},
	{"large headers", "HTTP/1.1 200 OK|A: " + strings.Repeat("x", 200<<10) + "||", "200  0s"},
	{"blanks after a chunk's size", chunked + "1 ;a=b|a|A\t|0123456789|0||", "200 a0123456789 0s"},
	{"long extensions", chunked + strings.Repeat("1;sig="+strings.Repeat("a", 64)+"|x|", 400) + "0||", "200 " + strings.Repeat("x", 400) + " 0s"},
	{"NUL in a value", "HTTP/1.1 200 OK|A: \x00||", `bad header "A: \x00"`},
	{"a signed chunk size", chunked + "+1|a|0||", `bad line in a chunked body: "+1\r\n"`},
	{"a huge chunk size", chunked + "8000000000000000|", `bad line in a chunked body: "8000000000000000\r\n"`},
	{"bare LF after a chunk's size", chunked + "1;\na|0||", `bad line in a chunked body: "1;\n"`},
	{"bare CR in an extension", chunked + "1;\rb|a|0||", `bad line in a chunked body: "1;\rb\r\n"`},
	{"a chunk above its size", chunked + "1|a0||", `bad line in a chunked body: "0\r\n"`},
	{"an empty line for a size", chunked + "|0||", `bad line in a chunked body: "\r\n"`},
	{"an endless extension", chunked + "1;" + strings.Repeat("a", bufferSize), `bad line in a chunked body: "1;` + strings.Repeat("a", 38) + `"`},
	{"cut within a chunk", chunked + "2|a", "unexpected EOF"},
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

func TestChunksAreNotHeldBack(t *testing.T) {
	for _, row := range []struct {
		name, arrived, want string
		end                 error
	}{
		{"a part of a chunk", "5|ab", "ab", nil},
		{"before the end of the line", "2|ab\r", "ab", nil},
		{"before the next size", "2|ab|1|c|1", "abc", nil},
		{"before trailers", "2|ab|0|Sum: 1", "ab", nil},
		{"the end comes with the last bytes", "2|ab|0||", "ab", io.EOF},
	} {
		text := strings.NewReader(strings.ReplaceAll(chunked+row.arrived, "|", "\r\n"))
		c := new(Idle).NewConn(Key{}, script{in: io.MultiReader(text, iotest.ErrReader(errors.New("it waits")))})
		c.Begin(t.Context(), time.Minute, time.Minute)
		if _, err := c.ReadResponse("GET", new(message.Header), new(message.Text)); err != nil {
			t.Fatal(err)
		}

		p := make([]byte, 10)
		if n, err := c.Read(p); string(p[:n]) != row.want || err != row.end {
			t.Errorf("%s: got %q, %v, want %q, %v", row.name, p[:n], err, row.want, row.end)
		}
	}
}

// stricter matches net/http's errors for what nginx and HAProxy accept, and for announced trailers,
// which we pass on unread.
var stricter = regexp.MustCompile(`bad trailer key|malformed MIME header|malformed HTTP status code "\d{3}\D|` +
	`invalid byte in chunk length|too much non-data|chunk length too large|line too long|unsupported transfer encoding: "(?i:identity)"`)

// needsCRLF matches net/http's errors for a bareLF in a chunked body, which nginx accepts too.
var (
	needsCRLF = regexp.MustCompile(`ends with bare LF|malformed chunked encoding|suspiciously long trailer|EOF reading trailer|unexpected EOF`)
	bareLF    = regexp.MustCompile(`[^\r]\n`)
)

// FuzzResponse checks that net/http reads the same in a response that we accept, and ends at the same byte.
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
			if stricter.MatchString(err.Error()) {
				return
			}
			t.Fatalf("net/http: %v", err)
		}

		afterHead, _ := theirs.Peek(theirs.Buffered())
		hasBareLF := bareLF.Match(afterHead) || strings.Contains(got.Body, "\r") // a chunk may end with the CR

		body, err := io.ReadAll(response.Body)
		if err != nil {
			if stricter.MatchString(err.Error()) || hasBareLF && needsCRLF.MatchString(err.Error()) {
				return
			}
			t.Fatalf("net/http: %v", err)
		}

		// net/http moves, drops or adds these headers, and lists trailers that were only announced.
		ignore := cmpopts.IgnoreMapEntries(func(name string, values []string) bool {
			return values == nil ||
				strings.Contains(" Connection Transfer-Encoding Trailer Cache-Control ", " "+name+" ")
		})

		trim := cmp.Comparer(func(a, b []string) bool { // and keeps the space of an empty folded line
			return fmt.Sprint(len(a), strings.Fields(strings.Join(a, " , "))) == fmt.Sprint(len(b), strings.Fields(strings.Join(b, " , ")))
		})
		want := received{response.StatusCode, response.Header, response.Trailer, string(body)}
		for _, m := range []*received{&want, &got} {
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
