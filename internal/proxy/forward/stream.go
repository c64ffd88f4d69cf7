package forward

import (
	"cmp"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// A stream is a request to an HTTP/2 server. It times out when neither direction has moved.
type stream struct {
	readTimeout, writeTimeout time.Duration

	duplex    bool
	idleTimer *time.Timer
	cancel    context.CancelCauseFunc
	unwatch   func() bool
	received  atomic.Bool
	sending   atomic.Bool // the server has yet to take a part of the body, and to answer
	relaying  atomic.Bool // the response has begun, and no Read waits for the server
	response  *http.Response
	trailer   http.Header // of the request
	reads     sync.WaitGroup

	uploading atomic.Bool     // the Transport has yet to write a part of the request
	uploaded  chan struct{}   // signals that uploading has changed
	done      <-chan struct{} // of the request's context

	mu          sync.Mutex // guards the fields below, as the Transport's goroutines may outlive the exchange
	x           *exchange  // nil once the client's body is out of reach
	reading     bool
	interrupted bool // a read was ended by detach, not by the client
}

// newStream returns a stream for the attempt, and the context of its request.
func newStream(x *exchange) (context.Context, *stream) {
	client := x.attempt.r.Context
	ctx, cancel := context.WithCancelCause(context.Background())

	s := &stream{
		x:            x,
		readTimeout:  x.serverRead(),
		writeTimeout: x.serverWrite(),
		duplex:       x.in.duplex,
		cancel:       cancel,
		done:         ctx.Done(),
	}

	// A gRPC call ends with its response, whatever the client still has to send.
	if x.attempt.r.ContentLength != 0 && !s.duplex {
		s.sending.Store(true)
		s.uploaded = make(chan struct{}, 1)
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	// The first timeout includes the time to connect.
	connectTimeout := cmp.Or(x.attempt.pool.ConnectTimeout, defaultConnectTimeout)
	s.idleTimer = time.AfterFunc(s.timeout()+connectTimeout, s.timeOut)

	// The stream ends with the client's context, unless detach has caused that context's end.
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
	s.idleTimer.Reset(s.timeout())
	s.uploading.Store(s.uploaded != nil)
	x.Connect = time.Since(x.Start)

	// The Transport will read the rest of the body, which then can't be sent again.
	ended, _ := x.in.state()
	x.in.streamed = x.in.streamed || !ended
}

func (s *stream) timeout() time.Duration {
	if s.sending.Load() {
		return s.writeTimeout
	}
	return s.readTimeout
}

// responseStarted notes that the response has begun.
func (s *stream) responseStarted() {
	s.sending.Store(false)
	s.relaying.Store(true)
}

// timeOut cancels an idle stream, unless the stream waits for the client, which has its own timeouts.
func (s *stream) timeOut() {
	s.mu.Lock()
	waitsForBody := s.reading && !s.duplex
	waitsForClient := waitsForBody || s.relaying.Load()
	s.mu.Unlock()

	if !waitsForClient {
		s.cancel(os.ErrDeadlineExceeded)
		s.detach() // the Transport does not notice the context while it reads
	}
}

// detach ends the Transport's read of the client's body, and refuses further reads.
func (s *stream) detach() {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.x != nil && s.reading {
		s.interrupted = true
		s.x.in.stop()
	}

	s.x = nil
}

// end cancels the stream. It waits for the reads of the client's body, because they use the exchange.
func (s *stream) end() {
	s.unwatch()
	s.cancel(nil)
	s.detach()
	s.reads.Wait()
	s.idleTimer.Stop()
}

func (s *stream) Read(p []byte) (int, error) {
	s.idleTimer.Reset(s.readTimeout)
	s.relaying.Store(false)
	defer s.relaying.Store(true)

	return s.response.Body.Read(p)
}

func (s *stream) Abort() {
	s.cancel(context.Canceled)
	s.detach()
}

func (s *stream) Uploading() bool { return s.uploading.Load() }

// wroteRequest runs when the Transport has written the whole request, or has given up.
func (s *stream) wroteRequest(httptrace.WroteRequestInfo) {
	s.uploading.Store(false)
	select {
	case s.uploaded <- struct{}{}:
	default:
	}
}

func (s *stream) FinishUpload(respond func()) {
	s.unwatch()
	respond()

	s.sending.Store(true)
	s.relaying.Store(false)
	s.idleTimer.Reset(s.writeTimeout)

	for s.Uploading() {
		select {
		case <-s.uploaded:
		case <-s.done:
			return
		}
	}
}

// Release has nothing to do: the Transport frees a stream that has ended.
func (s *stream) Release() {}

func (s *stream) Buffered() int { return 0 }

func (s *stream) Trailer() message.Header { return message.HeaderOf(s.response.Trailer) }

// A streamUpload is the request's body: what was collected, and then the rest from the client.
type streamUpload struct {
	s         *stream
	collected io.Reader
	whole     bool // there is no rest
}

func (u streamUpload) Read(p []byte) (int, error) {
	n, err := u.collected.Read(p)
	if err == io.EOF && !u.whole {
		return u.s.readClient(p)
	}

	u.s.uploadProgressed(err)
	return n, err
}

// uploadProgressed restarts the timeout after a read of the request's body.
func (s *stream) uploadProgressed(err error) {
	if err == io.EOF {
		s.sending.Store(false)
	}
	s.idleTimer.Reset(s.timeout())
}

// readClient reads the client's body on the Transport's goroutine. It fails after detach.
func (s *stream) readClient(p []byte) (int, error) {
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
	s.uploadProgressed(err)
	if err == io.EOF && s.trailer != nil {
		maps.Copy(s.trailer, x.trailers().Map())
	}

	s.mu.Lock()
	s.reading = false
	s.mu.Unlock()

	return n, err
}

func (u streamUpload) Close() error {
	if !u.whole {
		u.s.detach()
	}
	return nil
}
