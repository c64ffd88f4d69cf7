package convert

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// An exchange is a play of one request.
type exchange struct {
	Method          string
	Size            int
	Chunked, Expect bool
	Client          string   // one of the habits below, or empty
	Answers         []string // of the first server that gets the request, of the second, and so on
}

// The habits of a client.
const (
	slowSender = "stalls before its last byte"
	slowReader = "stalls before it reads"
	quitter    = "leaves before its last byte"
	impatient  = "leaves when a server has the request"
)

func (e exchange) run(s *scene) report {
	s.listen(func(_ *visit, nth int) string {
		return append(e.Answers[:len(e.Answers):len(e.Answers)], "")[min(nth, len(e.Answers))]
	})
	w := s.dial()
	r := e.ask(s, w)
	w.Close()
	if e.Client == quitter {
		time.Sleep(s.pause) // no event says that no server will get the request
	}

	names := map[int]string{} // the schedulers may begin with any server
	for _, v := range s.settled() {
		if names[v.server] == "" {
			names[v.server] = string(rune('A' + len(names)))
		}

		r["servers"] += names[v.server]
		r["request"] = fmt.Sprint(v.Method, " ", v.body)
		r["framing"] = fmt.Sprint(v.TransferEncoding, v.ContentLength)
		if e.Client == impatient {
			r["server's end"] = v.end
		}
	}

	return r
}

func (s *scene) dial() *wire {
	conn, err := net.Dial("tcp", s.host+":8080")
	must.NoError(s.t, err)
	must.NoError(s.t, conn.SetDeadline(time.Now().Add(must.Timeout)))
	s.t.Cleanup(func() { conn.Close() })
	return &wire{conn.(*net.TCPConn), bufio.NewReader(conn), s.pause}
}

// message returns the request in three parts. The last begins with the body's last byte.
func (e exchange) message() (head, most, last string) {
	head = e.Method + " / HTTP/1.1\r\nHost: one.example\r\n"
	if e.Size == 0 {
		return head + "\r\n", "", ""
	}
	if e.Expect {
		head += "Expect: 100-continue\r\n"
	}

	most = content()[:e.Size-1]
	last = content()[e.Size-1 : e.Size]
	if e.Chunked {
		return head + chunked, fmt.Sprintf("%x\r\n%s", e.Size, most), last + "\r\n0\r\n\r\n"
	}

	return fmt.Sprint(head, "Content-Length: ", e.Size, "\r\n\r\n"), most, last
}

// ask plays the client. It reads while it sends, and ignores errors of writing, as browsers do.
func (e exchange) ask(s *scene, w *wire) report {
	r := report{}
	head, most, last := e.message()
	_, _ = io.WriteString(w, head)
	if e.Expect && e.Size > 0 {
		w.stall()
	}

	var sending sync.WaitGroup
	defer sending.Wait()
	defer func() { _ = w.SetWriteDeadline(time.Now()) }()

	switch e.Client {
	case quitter:
		_, _ = io.WriteString(w, most)
		return r
	case slowSender:
		_, _ = io.WriteString(w, most)
		time.Sleep(s.pause)
		r["a server is held"] = fmt.Sprint(len(s.seen()) > 0)
		most = ""
	}

	_ = w.SetWriteDeadline(time.Now().Add(must.Timeout))
	sending.Go(func() { _, _ = io.WriteString(w, most+last) })

	switch e.Client {
	case impatient:
		must.Eventually(s.t, "a server has the request", func() bool { return len(s.seen()) > 0 })
		return r
	case slowReader:
		time.Sleep(s.pause)
		r["a server is held"] = fmt.Sprint(s.busy())
	}

	r["response"], _ = w.response(e.Method)
	return r
}

// response reads and describes the final response. Each program words its own errors. A response that breaks off must
// not look whole, and buffers decide whether its head still arrives.
func (w *wire) response(method string) (string, *http.Response) {
	for {
		r, err := http.ReadResponse(w.in, &http.Request{Method: method})
		if err != nil {
			return "cut", nil
		} else if r.StatusCode < 200 && r.StatusCode != 101 {
			continue
		}

		body := describe(io.ReadAll(r.Body))
		if r.Header.Get("X-Server") == "" {
			return fmt.Sprint("own ", r.StatusCode), r
		} else if body == "cut" {
			return body, nil
		}

		return fmt.Sprint(r.StatusCode, " ", strings.TrimSpace(body)), r
	}
}

// get sends a request without a body, on a connection of its own.
func (s *scene) get(method string) string {
	w := s.dial()
	defer w.Close()
	return exchange{Method: method}.ask(s, w)["response"]
}
