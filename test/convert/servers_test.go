package convert

import (
	"bufio"
	"cmp"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// servers are those of a scene, on ports 9001 to 9003.
type servers struct {
	mu     sync.Mutex // protects what follows, and the visits' fields
	visits []*visit
	checks []*visit                       // the requests for /health
	choose func(v *visit, nth int) string // returns the answer to the nth visit, which counts from 0
	dialed int
}

// A visit is a request as a server has seen it.
type visit struct {
	*http.Request
	server, connection int
	body, end          string // end is empty while the server is busy with the request
}

// listen starts the servers, and then the proxy. A server can be "refusing" or "unreachable".
func (s *scene) listen(choose func(v *visit, nth int) string, states ...string) {
	s.choose = choose

	for i, state := range append(states, "", "", "")[:3] {
		if state == "refusing" {
			continue
		}

		l, err := net.Listen("tcp", fmt.Sprint(s.host, ":", 9001+i))
		must.NoError(s.t, err)
		s.t.Cleanup(func() { l.Close() })

		if state == "unreachable" {
			s.fillBacklog(l.(*net.TCPListener))
			continue
		}

		go func() {
			for conn, err := l.Accept(); err == nil; conn, err = l.Accept() {
				go s.serve(i, &wire{conn.(*net.TCPConn), bufio.NewReader(conn), s.pause})
			}
		}()
	}

	s.begin()
}

// fillBacklog makes the kernel drop all further SYNs.
func (s *scene) fillBacklog(l *net.TCPListener) {
	must.NoError(s.t, must.Get(l.SyscallConn()).Control(func(fd uintptr) { must.NoError(s.t, syscall.Listen(int(fd), 0)) }))
	conn, err := net.Dial("tcp", l.Addr().String())
	must.NoError(s.t, err)
	s.t.Cleanup(func() { conn.Close() })
}

func (s *servers) locked(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *scene) serve(server int, w *wire) {
	defer w.Close()

	var connection int
	s.locked(func() {
		s.dialed++
		connection = s.dialed
	})

	for {
		r, err := http.ReadRequest(w.in)
		if err != nil {
			return
		}

		v := &visit{Request: r, server: server, connection: connection}
		answer := ""
		s.locked(func() {
			list := &s.visits
			if r.URL.Path == "/health" {
				list = &s.checks
			}
			answer = s.choose(v, len(*list))
			*list = append(*list, v)
		})

		body, end := w.perform(r, answers[answer])
		s.locked(func() {
			v.body = body
			v.end = end
		})

		if end != "answered" || r.Close {
			return
		}
	}
}

// seen returns the visits so far.
func (s *servers) seen() (visits []visit) {
	s.locked(func() {
		for _, v := range s.visits {
			visits = append(visits, *v)
		}
	})
	return visits
}

func (s *servers) busy() bool {
	return slices.ContainsFunc(s.seen(), func(v visit) bool { return v.end == "" })
}

// settled returns the visits once all have ended.
func (s *scene) settled() []visit {
	must.Eventually(s.t, "the servers have answered", func() bool { return !s.busy() })
	return s.seen()
}

// A wire is a connection of the client or of a server.
type wire struct {
	*net.TCPConn
	in    *bufio.Reader
	pause time.Duration
}

// stall waits until the other end sends or closes, at most for the pause. It reports whether the pause has passed.
func (w *wire) stall() bool {
	_ = w.SetReadDeadline(time.Now().Add(w.pause)) // Peek fails too
	_, err := w.in.Peek(1)
	_ = w.SetReadDeadline(time.Now().Add(must.Timeout))
	return errors.Is(err, os.ErrDeadlineExceeded)
}

// perform follows an answer. It returns what it has read of the request's body, and how it has ended.
func (w *wire) perform(r *http.Request, answer []string) (body, end string) {
	for _, step := range answer {
		switch step {
		case read:
			if r.Header.Get("Expect") != "" && !strings.HasPrefix(answer[0], "HTTP/") {
				_, _ = io.WriteString(w, "HTTP/1.1 100 Continue\r\n\r\n") // the read fails too
			}

			body = describe(io.ReadAll(r.Body))
			if strings.HasPrefix(answer[0], "HTTP/1.1 4") {
				body = "unwanted" // the upload races with the refusal
			}

		case deaf:
			time.Sleep(w.pause) // the stall under test: a read would end it

		case stall:
			if !w.stall() {
				return body, "dropped"
			}

		case reset, hangUp:
			if step == reset {
				_ = w.SetLinger(0) // or the connection is gone already
			}
			return body, "closed"

		default:
			head, _, ok := strings.Cut(step, "\r\n\r\n")
			if r.Method == "HEAD" && strings.HasPrefix(step, "HTTP/") && ok {
				step = head + "\r\n\r\n"
			}
			if _, err := io.WriteString(w, step); err != nil {
				return body, "dropped"
			}
		}
	}

	return body, "answered"
}

// content is the start of every large body. No two places of it are alike.
var content = sync.OnceValue(func() string {
	var text strings.Builder
	for i := 0; text.Len() < large; i++ {
		fmt.Fprintf(&text, "%07x ", i)
	}
	return text.String()
})

// large is more than the kernel's buffers hold.
const large = 3 << 20

// describe sums a body up. How much of a cut one arrives depends on buffers.
func describe(body []byte, err error) string {
	switch {
	case err != nil:
		return "cut"
	case len(body) > 40 && strings.HasPrefix(content(), string(body)):
		return fmt.Sprint(len(body), " bytes")
	}

	return cmp.Or(string(body[:min(len(body), 40)]), "empty")
}
