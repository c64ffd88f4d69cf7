package fastcgi

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/fcgi"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/iotest"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/test/must"
)

func record(kind byte, content string) string {
	return string([]byte{1, kind, 0, 1, byte(len(content) >> 8), byte(len(content)), 3, 0}) + content + "pad"
}

func out(text string) string { return record(6, text) }

var end = record(3, "\x00\x00\x00\x00\x00\x00\x00\x00")

// canned is a server that has sent all its bytes.
type canned struct {
	net.Conn
	io.Reader
}

func (c canned) Read(p []byte) (int, error)    { return c.Reader.Read(p) }
func (canned) SetReadDeadline(time.Time) error { return nil }
func (canned) Close() error                    { return nil }

// receive returns a response as one text.
func receive(method string, from io.Reader) string {
	c := NewConn(canned{Reader: from}, time.Hour, time.Hour)
	h := message.Header{}

	r, err := c.ReadResponse(method, &h, new(message.Text))
	var body []byte
	if err == nil && r.Length != 0 {
		body, err = io.ReadAll(c)
	}

	c.Close(func(stderr []byte) { body = append(body, stderr...) })
	if err != nil {
		return err.Error()
	}

	return fmt.Sprint(r.Status, " ", h.Map(), " ", string(body))
}

func TestResponses(t *testing.T) {
	const cut = "unexpected EOF"
	for name, row := range map[string]struct{ method, sent, want string }{
		"plain":              {"GET", out("content-type: a/b\r\nA: 1\r\nA:2 \r\n\r\nx") + out("y") + out("") + end, "200 map[A:[1 2] Content-Type:[a/b]] xy"},
		"head in parts":      {"GET", out("A: 1\n") + record(7, "!") + out("B: 2\n\r") + out("\nx") + end, "200 map[A:[1] B:[2]] x!"},
		"control byte":       {"GET", out("A: 1\x012\n\n") + end, "200 map[A:[1\x012]] "},
		"no headers":         {"GET", out("\nx") + end, "200 map[] x"},
		"line without colon": {"GET", out("A\n\n") + end, "200 map[] "},
		"Status":             {"GET", out("Status: 404 Gone\n\nx") + end, "404 map[] x"},
		"Location":           {"GET", out("Location: /a\n\n") + end, "302 map[Location:[/a]] "},
		"Location, Status":   {"GET", out("Location: /a\nStatus: 200\n\n") + end, "200 map[Location:[/a]] "},
		"HEAD":               {"HEAD", out("Content-Length: 5\n\n") + end, "200 map[Content-Length:[5]] "},
		"204":                {"GET", out("Status: 204\n\nx") + end, "204 map[] "},
		"304":                {"GET", out("Status: 304\n\nx") + end, "304 map[] "},
		"above its length":   {"GET", out("Content-Length: 1\nContent-Length: 1\n\nxy") + end, "200 map[Content-Length:[1]] x"},
		"much stderr":        {"GET", record(7, strings.Repeat("e", 40000)) + record(7, "f") + out("\n") + end, "200 map[] " + strings.Repeat("e", 2048)},

		"below its length":  {"GET", out("Content-Length: 2\n\nx") + end, cut},
		"only a length":     {"GET", out("Content-Length: 2\n\n") + end, cut},
		"nothing":           {"GET", "", cut},
		"dies in the head":  {"GET", out("A: 1\n\n")[:10], cut},
		"dies in a record":  {"GET", out("\nxy")[:10], cut},
		"dies in stderr":    {"GET", out("\nx") + record(7, "abc")[:9], cut},
		"dies before end":   {"GET", out("\nx") + out(""), cut},
		"dies within end":   {"GET", out("\nx") + end[:8], cut},
		"ends in the head":  {"GET", out("A: 1\n") + end, "the script's output ends within its headers"},
		"overloaded":        {"GET", record(3, "\x00\x00\x00\x00\x02\x00\x00\x00"), "the server has refused the request with FastCGI's status 2"},
		"a web server":      {"GET", "HTTP/1.1 400 Bad Request\r\n", `expected a FastCGI record, got "HTTP/1.1"`},
		"another request":   {"GET", "\x01\x06\x00\x02\x00\x00\x00\x00", `expected a FastCGI record, got "\x01\x06\x00\x02\x00\x00\x00\x00"`},
		"a short end":       {"GET", record(3, ""), `expected a FastCGI record, got "\x01\x03\x00\x01\x00\x00\x03\x00"`},
		"interim Status":    {"GET", out("Status: 199\n\n"), `bad Status "199"`},
		"long Status":       {"GET", out("Status: 2000\n\n"), `bad Status "2000"`},
		"two lengths":       {"GET", out("Content-Length: 1\nContent-Length: 2\n\nxyz") + end, "200 map[] xyz"},
		"negative length":   {"GET", out("Content-Length: -1\n\nx") + end, "200 map[] x"},
		"bad name":          {"GET", out("A B: 1\n\n"), `bad header "A B: 1\n"`},
		"CR within a value": {"GET", out("A: 1\rB\n\n"), `bad header "A: 1\rB\n"`},
		"endless head":      {"GET", strings.Repeat(out(strings.Repeat("a", 40000)), 2), "headers longer than 65536 bytes"},
	} {
		for _, from := range []io.Reader{strings.NewReader(row.sent), iotest.OneByteReader(strings.NewReader(row.sent))} {
			if got := receive(row.method, from); got != row.want {
				t.Errorf("%s by %T: got %.80q, want %.80q", name, from, got, row.want)
			}
		}
	}
}

// FuzzResponse checks that a response doesn't depend on how it is cut into packets.
func FuzzResponse(f *testing.F) {
	f.Add(out("A: 1\n\nx") + record(7, "e") + out("y") + end)
	f.Fuzz(func(t *testing.T, sent string) {
		whole := receive("GET", strings.NewReader(sent))
		single := receive("GET", iotest.OneByteReader(strings.NewReader(sent)))
		if !strings.HasPrefix(whole, single) { // stderr after the body is read only if it has arrived
			t.Errorf("%q and %q", whole, single)
		}
	})
}

// TestAgainstGo sends requests to the standard library's server, which answers while it reads.
func TestAgainstGo(t *testing.T) {
	l := must.Get(net.Listen("unix", filepath.Join(t.TempDir(), "s")))
	defer l.Close()

	go func() {
		_ = fcgi.Serve(l, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			fmt.Fprint(w, r.Header.Get("A"), r.Header.Get("B"))
			_, _ = io.Copy(w, r.Body)
		}))
	}()

	for _, row := range []struct{ param, body int }{{0, 0}, {127, 1}, {128, partSize}, {40000, partSize + 1}, {70000, 2 << 20}} {
		c := NewConn(must.Get(net.Dial("unix", l.Addr().String())), must.Timeout, must.Timeout)
		param := strings.Repeat("p", row.param)
		body := strings.Repeat("0123456", row.body)[:row.body]
		must.NoError(t, c.Send(paramsOf(map[string]string{
			"REQUEST_METHOD": "PUT", "SERVER_PROTOCOL": "HTTP/1.1", "REQUEST_URI": "/", "CONTENT_LENGTH": fmt.Sprint(row.body), "HTTP_A": param, "HTTP_B": param,
		}), strings.NewReader(body), int64(row.body)))
		must.Get(c.ReadResponse("PUT", new(message.Header), new(message.Text)))
		if got := string(must.Get(io.ReadAll(c))); got != param+param+body {
			t.Errorf("%v: got %d bytes", row, len(got))
		}

		c.Close(func([]byte) {})
	}
}

func TestParamsStayWithinRecords(t *testing.T) {
	value := strings.Repeat("v", 40000)
	b := appendParams(nil, message.Header{{Name: "A", Value: value}, {Name: "B", Value: value}})
	size := 1 + 4 + 1 + len(value)
	if len(b) != 2*size+3*headerSize || !bytes.HasPrefix(b[headerSize+size:], appendHeader(nil, typeParams, size)) {
		t.Errorf("got %d bytes that begin with %q", len(b), b[:headerSize])
	}
}

func TestTimes(t *testing.T) {
	readAll := func(s net.Conn) { _, _ = io.Copy(io.Discard, s) }
	for name, row := range map[string]struct {
		size, has int
		serve     func(net.Conn)
		want      error
		after     time.Duration
	}{
		"silent":              {0, 0, readAll, os.ErrDeadlineExceeded, time.Minute},
		"reads nothing":       {0, 0, func(net.Conn) {}, os.ErrDeadlineExceeded, 50 * time.Second},
		"reads no large body": {1 << 20, 1 << 20, func(net.Conn) {}, os.ErrDeadlineExceeded, 50 * time.Second},
		"body breaks":         {1 << 20, 1 << 19, readAll, io.ErrClosedPipe, 0},
		"answers early":       {1 << 20, 1 << 20, func(s net.Conn) { _, _ = io.WriteString(s, out("\n")+end); s.Close() }, nil, 0},
		"reads slowly": {3 * partSize, 3 * partSize, func(s net.Conn) {
			for range 3 {
				time.Sleep(40 * time.Second)
				_, _ = s.Read(make([]byte, 2*partSize))
			}
			_, _ = io.WriteString(s, out("\n")+end)
		}, nil, 2 * time.Minute},
		"writes without reading": {1 << 20, 1 << 20, func(s net.Conn) {
			_, _ = io.WriteString(s, record(7, "e"))
			time.Sleep(55 * time.Second)
			_, _ = io.WriteString(s, out("\n")+end)
		}, nil, 55 * time.Second},
	} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			go row.serve(server)
			c := NewConn(client, time.Minute, 50*time.Second)
			start := time.Now()
			defer c.Close(func([]byte) {})

			err := c.Send(nil, bytes.NewReader(make([]byte, row.has)), int64(row.size))
			if err == nil {
				_, err = c.ReadResponse("PUT", new(message.Header), new(message.Text))
			}
			if !errors.Is(err, row.want) || time.Since(start) != row.after {
				t.Errorf("%s: got %v after %v", name, err, time.Since(start))
			}
		})
	}
}

func TestReadWaitsOnlyForTheFirstByte(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		client, server := net.Pipe()
		c := NewConn(client, time.Minute, time.Minute)
		start := time.Now()
		p := make([]byte, 9)
		defer c.Close(func([]byte) {})

		go func() {
			for _, part := range []string{out("\n") + out("ab") + out("c") + record(7, "e")[:8], "epad" + out("de")[:9], "epad" + end} {
				_, _ = io.WriteString(server, part)
			}
		}()

		got := fmt.Sprint(must.Get(c.ReadResponse("GET", new(message.Header), new(message.Text))), c.Buffered())
		for range 3 {
			n, err := c.Read(p)
			got += fmt.Sprint(" ", string(p[:n]), err)
		}

		if want := "{{200 } -1} 2 abc<nil> d<nil> eEOF"; got != want || time.Since(start) > 0 {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

func TestScriptGoesOnAfterItsResponse(t *testing.T) {
	for name, row := range map[string]struct {
		runs time.Duration
		want string
	}{"it ends": {50 * time.Second, "late 50s"}, "it is endless": {time.Hour, "late 1m0s"}} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			go func() { _, _ = io.Copy(io.Discard, server) }()

			go func() {
				_, err := io.WriteString(server, out("Content-Length: 1\n\nx"))
				for spent := time.Duration(0); spent < row.runs && err == nil; spent += 25 * time.Second {
					time.Sleep(25 * time.Second)
					_, err = io.WriteString(server, out("more"))
					if spent == 0 {
						_, err = io.WriteString(server, record(7, "late"))
					}
				}

				_, _ = io.WriteString(server, end)
			}()

			c := NewConn(client, time.Minute, time.Minute)
			start := time.Now()
			reported := make(chan string)

			must.NoError(t, c.Send(nil, nil, 0))
			must.Get(c.ReadResponse("GET", new(message.Header), new(message.Text)))
			must.Get(io.ReadAll(c))
			c.Release()
			c.Close(func(stderr []byte) { reported <- fmt.Sprint(string(stderr), " ", time.Since(start)) })
			if got := <-reported; got != row.want {
				t.Errorf("%s: got %q, want %q", name, got, row.want)
			}

			time.Sleep(time.Minute) // until the script has noticed
		})
	}
}

func paramsOf(values map[string]string) (params message.Header) {
	for name, value := range values {
		params.Add(name, value)
	}
	return params
}
