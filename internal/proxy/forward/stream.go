package forward

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"os"
	"sync"
	"sync/atomic"
	"time"
)

// A stream is a request to an HTTP/2 server. It times out when neither direction has moved.
type stream struct {
	timeout  time.Duration
	duplex   bool
	silence  *time.Timer
	cancel   context.CancelCauseFunc
	unwatch  func() bool
	received atomic.Bool
	response *http.Response
	trailer  http.Header // of the request
	reads    sync.WaitGroup

	mu          sync.Mutex // guards the fields below, as the Transport's goroutines may outlive the exchange
	x           *exchange  // nil once the client's body is out of reach
	reading     bool
	interrupted bool // a read was ended by detach, not by the client
}

// newStream returns a stream for the attempt, and the context of its request.
func newStream(x *exchange) (context.Context, *stream) {
	client := x.attempt.r.Context()
	ctx, cancel := context.WithCancelCause(context.Background())
	s := &stream{x: x, timeout: x.timeout, duplex: x.in.duplex, cancel: cancel}
	s.mu.Lock()
	defer s.mu.Unlock()
	s.silence = time.AfterFunc(x.timeout+cmp.Or(x.attempt.pool.ConnectTimeout, defaultConnectTimeout), s.timeOut)
	s.unwatch = context.AfterFunc(client, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		if !s.interrupted {
			cancel(context.Canceled)
		}
	})
	return ctx, s
}

// connected runs on the handler's goroutine, before the request is sent.
func (s *stream) connected(x *exchange) {
	s.silence.Reset(s.timeout)
	x.Connect = time.Since(x.Start)
	ended, _ := x.in.state()
	x.in.streamed = x.in.streamed || !ended
}

func (s *stream) timeOut() {
	s.mu.Lock()
	waitsForClient := s.reading && !s.duplex // that read has its own timeout
	s.mu.Unlock()
	if !waitsForClient {
		s.cancel(os.ErrDeadlineExceeded)
		s.detach() // the Transport does not notice the context while it reads
	}
}

// detach ends the Transport's read of the client's body, and refuses further ones.
func (s *stream) detach() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.x != nil && s.reading {
		s.interrupted = true
		s.x.in.stop()
	}
	s.x = nil
}

func (s *stream) end() {
	s.unwatch()
	s.cancel(nil)
	s.detach()
	s.reads.Wait()
	s.silence.Stop()
}

func (s *stream) Read(p []byte) (int, error) {
	s.silence.Reset(s.timeout)
	n, err := s.response.Body.Read(p)
	s.silence.Reset(s.timeout)
	return n, err
}

func (s *stream) Buffered() int { return 0 }

func (s *stream) Trailer() http.Header { return s.response.Trailer }

// A streamUpload is the request's body: what was collected, and then the rest from the client.
type streamUpload struct {
	s         *stream
	collected *bytes.Reader
}

func (u streamUpload) Read(p []byte) (int, error) {
	if u.collected.Len() > 0 {
		return u.collected.Read(p)
	}
	s := u.s
	s.mu.Lock()
	x := s.x
	if x == nil {
		s.mu.Unlock()
		return 0, net.ErrClosed
	}
	s.reading = true
	s.reads.Add(1)
	s.mu.Unlock()
	defer s.reads.Done()

	n, err := x.in.Read(p)
	s.silence.Reset(s.timeout)
	if err == io.EOF && s.trailer != nil {
		maps.Copy(s.trailer, x.trailers())
	}
	s.mu.Lock()
	s.reading = false
	s.mu.Unlock()
	return n, err
}

func (u streamUpload) Close() error {
	u.s.detach()
	return nil
}
