package forward

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/textproto"
	"net/url"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/drover-lvs/drover/internal/proxy/model"
)

// dialKey is the context key of the function that connects to an attempt's server.
type dialKey struct{}

// newTransport returns the client for a pool that speaks HTTP/2. TLS is added by the dialer, as for HTTP/1.1.
func newTransport(p *model.Pool) *http.Transport {
	t := &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			conn, err := ctx.Value(dialKey{}).(func() (net.Conn, error))()
			if err != nil {
				return nil, err
			}
			return struct{ net.Conn }{conn}, nil
		},
		Protocols:              new(http.Protocols),
		DisableCompression:     true,
		DisableKeepAlives:      p.SendProxy != 0, // the header names one client
		IdleConnTimeout:        30 * time.Second,
		MaxResponseHeaderBytes: 64 << 10,
		HTTP2:                  &http.HTTP2Config{MaxReceiveBufferPerStream: 256 << 10},
	}
	t.Protocols.SetUnencryptedHTTP2(true)
	return t
}

// A stream is a request to an HTTP/2 server. It times out when neither direction has moved.
type stream struct {
	timeout  time.Duration
	silence  *time.Timer
	response *http.Response
	received atomic.Bool

	mu      sync.Mutex // held while the Transport's goroutines use the exchange
	x       *exchange  // nil once the attempt has ended
	trailer http.Header
}

func (x *exchange) tryHTTP2() error {
	a := &x.attempt
	ctx, cancel := context.WithCancelCause(a.r.Context())
	defer cancel(nil)
	s := &stream{x: x, timeout: x.timeout}
	// The connect has its own timeout, and the first activity shortens this one.
	s.silence = time.AfterFunc(x.timeout+cmp.Or(a.pool.ConnectTimeout, defaultConnectTimeout), func() { cancel(os.ErrDeadlineExceeded) })
	defer s.silence.Stop()
	defer s.detach()

	var interim interimRelay
	response, err := a.pool.http2.RoundTrip(s.request(ctx, &interim))
	interim.close()
	a.received = s.received.Load()
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	defer response.Body.Close()
	s.response = response
	s.silence.Reset(s.timeout)
	h := a.w.Header()
	for name, values := range response.Header {
		h[name] = values
	}
	for name := range response.Trailer {
		h.Add("Trailer", name)
	}
	if !x.accept(response.StatusCode) {
		return errRetryStatus
	}
	length := response.ContentLength
	if a.r.Method == http.MethodHead || !hasBody(response.StatusCode) {
		length = 0
	} else if length == 0 && h["Content-Length"] != nil {
		length = 1 // trailers may still follow, and only a read finds them
	}
	x.relay(response.StatusCode, length, s)
	return nil
}

// request returns the attempt's request in the Transport's terms.
func (s *stream) request(ctx context.Context, interim *interimRelay) *http.Request {
	x := s.x
	handler, pool, key, r := x.handler, x.attempt.pool, x.key(), x.attempt.r
	interim.x = x
	ctx = context.WithValue(ctx, dialKey{}, func() (net.Conn, error) { return handler.connect(pool, key) })
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn: func(httptrace.GotConnInfo) { // on the handler's goroutine
			s.silence.Reset(s.timeout)
			x.Connect = time.Since(x.Start)
			ended, _ := x.in.state()
			x.in.streamed = x.in.streamed || !ended
		},
		GotFirstResponseByte: func() { s.received.Store(true) },
		Got1xxResponse:       interim.pass,
	})
	target := &url.URL{Scheme: "http", Host: key.Server.String()}
	target.Opaque, target.RawQuery, target.ForceQuery = strings.Cut(x.target, "?")
	if strings.HasPrefix(target.Opaque, "//") { // which Opaque would take for a host
		target.Path, _ = url.PathUnescape(target.Opaque)
		target.RawPath, target.Opaque = target.Opaque, ""
	}
	out := &http.Request{Method: r.Method, URL: target, Host: x.host, Header: make(http.Header, len(x.fields)+2)}
	for _, f := range x.fields {
		out.Header[f.name] = append(out.Header[f.name], f.value)
	}
	if out.Header["User-Agent"] == nil {
		out.Header["User-Agent"] = []string{""} // keeps the Transport from adding its own
	}
	if httpguts.HeaderValuesContainsToken(r.Header["Te"], "trailers") {
		out.Header["Te"] = []string{"trailers"}
	}
	if r.ContentLength != 0 {
		s.trailer = x.trailers()
		out.ContentLength, out.Trailer = r.ContentLength, s.trailer
		out.Body = io.NopCloser(io.MultiReader(bytes.NewReader(bytes.Clone(x.in.collected)), streamUpload{s}))
	}
	return out.WithContext(ctx)
}

// detach returns when the Transport has stopped reading the client's body, which it may do after RoundTrip.
func (s *stream) detach() {
	x := s.x
	if !s.mu.TryLock() {
		x.in.stop()
		s.mu.Lock()
	}
	s.x = nil
	s.mu.Unlock()
}

// streamUpload reads the part of the client's body that was not collected.
type streamUpload struct{ *stream }

func (s streamUpload) Read(p []byte) (int, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.x == nil {
		return 0, net.ErrClosed
	}
	n, err := s.x.in.Read(p)
	s.silence.Reset(s.timeout)
	if err == io.EOF && s.trailer != nil {
		for name, values := range s.x.trailers() {
			s.trailer[name] = values
		}
	}
	return n, err
}

func (s *stream) Read(p []byte) (int, error) {
	s.silence.Reset(s.timeout)
	n, err := s.response.Body.Read(p)
	s.silence.Reset(s.timeout)
	return n, err
}

func (s *stream) Buffered() int { return 0 }

func (s *stream) Trailer() http.Header { return s.response.Trailer }

// An interimRelay passes on 1xx responses from the Transport's goroutine, while the handler waits in RoundTrip.
type interimRelay struct {
	mu    sync.Mutex // guards the fields below
	x     *exchange  // nil once RoundTrip has returned
	count int
}

func (r *interimRelay) pass(status int, header textproto.MIMEHeader) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.count++; r.count >= maxInterim {
		return errInterim
	}
	if r.x != nil && r.x.direct() {
		h := r.x.out.Header()
		for name, values := range header {
			h[name] = values
		}
		r.x.out.interim(status)
		clear(h)
	}
	return nil
}

func (r *interimRelay) close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.x = nil
}
