package front

import (
	"bufio"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A rig is a Server with one client on a pipe, and the events that the test has seen.
type rig struct {
	net.Conn // the client's end
	in       *bufio.Reader
	server   *Server
	began    time.Time
	requests atomic.Int64
	room     atomic.Int64 // see measuredConn

	mu     sync.Mutex
	events []string
}

// A pipeListener accepts the connections in its channel.
type pipeListener chan net.Conn

func (l pipeListener) Close() error {
	close(l)
	return nil
}
func (l pipeListener) Addr() net.Addr { return nil }
func (l pipeListener) Accept() (net.Conn, error) {
	if c, ok := <-l; ok {
		return c, nil
	}
	return nil, net.ErrClosed
}

// withRig runs a test under synctest. A head may take 10 s, a connection may idle for 75 s, and a write may take 30 s.
func withRig(t *testing.T, name string, test func(*testing.T, *rig)) {
	t.Run(name, func(t *testing.T) {
		synctest.Test(t, func(t *testing.T) {
			client, socket := net.Pipe()
			r := &rig{Conn: client, in: bufio.NewReaderSize(client, 64<<10), began: time.Now()}
			l := make(pipeListener, 1)

			r.server = New(Settings{
				Open:      func(net.Conn) message.Handler { return r },
				MaxHeader: 32 << 10, HeaderTimeout: 10 * time.Second, IdleTimeout: 75 * time.Second, Log: slog.New(slog.DiscardHandler),
			})

			l <- measuredConn{socket, &r.room}
			l.Close()
			r.server.Start(l)
			_ = client.SetDeadline(r.began.Add(time.Hour))
			test(t, r)
			r.server.Close()
			r.server.Wait()
		})
	})
}

func (r *rig) at(seconds int) {
	time.Sleep(time.Until(r.began.Add(time.Duration(seconds) * time.Second)))
}

// note records an event with its time.
func (r *rig) note(event string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.events = append(r.events, fmt.Sprint(time.Since(r.began).Seconds(), " ", event))
}

// play runs a client, and records what next returns until the connection ends.
func (r *rig) play(t *testing.T, client func(), next func() (string, error), want []string) {
	var clients sync.WaitGroup
	clients.Go(client)

	for event, err := next(); err == nil; event, err = next() {
		r.note(event)
	}

	r.note("end")
	clients.Wait()
	time.Sleep(time.Minute) // for the handlers

	r.mu.Lock()
	defer r.mu.Unlock()

	if diff := cmp.Diff(want, r.events); diff != "" {
		t.Errorf("seconds and events (-want +got):\n%s", diff)
	}
}

// Serve does what the path says. Its argument is in the query.
func (r *rig) Serve(w message.Client, request *message.Request) {
	r.requests.Add(1)
	w.SetWriteTimeout(30 * time.Second)
	path, query, _ := strings.Cut(request.Target, "?")
	var n int
	_, _ = fmt.Sscan(query, &n)

	switch path {
	case "/sleep":
		time.Sleep(time.Duration(n) * time.Second)
	case "/wait":
		<-request.Context.Done()
		time.Sleep(time.Second) // so that the client's events come first
		r.note("left")
		return
	case "/bytes":
		_, _ = w.Write(make([]byte, n))
		return
	case "/patient":
		w.SetWriteTimeout(10 * time.Minute)
		_, _ = w.Write(make([]byte, n))
		return
	case "/count":
		size, _ := io.Copy(io.Discard, request.Body)
		fmt.Fprint(w, size)
		return
	case "/length":
		w.Header().Add("Content-Length", query)
		fmt.Fprint(w, "o")
		_ = w.Flush()
		fmt.Fprint(w, "k")
		return
	case "/echo":
		w.Header().Add("Echo", request.Text.Concat(query))
	case "/break":
		w.Header().Add("Echo", "a\r\nInjected: b")
	case "/panic":
		panic("a fault")
	case "/abort":
		fmt.Fprint(w, "o")
		_ = w.Flush()
		panic(http.ErrAbortHandler)
	}

	fmt.Fprint(w, "ok")
}
