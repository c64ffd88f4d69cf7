package front

import (
	"context"
	"crypto/tls"
	"log/slog"
	"net"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// Standard is the Engine that uses net/http.
type Standard struct {
	server http.Server
	open   sync.WaitGroup // the accept loop, and the connections
}

// A standardConn opens its handler with the first request, because ConnContext must not wait.
type standardConn struct {
	socket  net.Conn
	handler func() message.Handler
}

type connKey struct{}

// NewStandard returns a Standard.
func NewStandard(s Settings) *Standard {
	e := new(Standard)
	e.server = http.Server{
		Handler:                      http.HandlerFunc(serveStandard),
		ConnState:                    e.track,
		Protocols:                    new(http.Protocols),
		DisableGeneralOptionsHandler: true,
		MaxHeaderBytes:               s.MaxHeader,
		ReadHeaderTimeout:            s.HeaderTimeout,
		IdleTimeout:                  s.IdleTimeout,
		TLSConfig:                    s.TLS,
		ErrorLog:                     slog.NewLogLogger(serverLog{s.Log.Handler()}, slog.LevelError),
		ConnContext: func(ctx context.Context, socket net.Conn) context.Context {
			if secure, ok := socket.(*tls.Conn); ok {
				socket = secure.NetConn()
			}

			handler := sync.OnceValue(func() message.Handler { return s.Open(socket) })
			return context.WithValue(ctx, connKey{}, &standardConn{socket: socket, handler: handler})
		},
		HTTP2: &http.HTTP2Config{
			WriteByteTimeout:     max(s.IdleTimeout, time.Minute),
			MaxConcurrentStreams: maxStreams,
			// It takes eight stalled uploads to hold up the others. net/http allows less than 4
			// MiB, and a frame must fit into a window.
			MaxReceiveBufferPerStream:     largeWindow,
			MaxReceiveBufferPerConnection: maxLargeWindows*largeWindow - 1,
			MaxReadFrameSize:              largeWindow,
		},
	}

	e.server.Protocols.SetHTTP1(true)
	e.server.Protocols.SetHTTP2(s.TLS != nil)
	e.server.Protocols.SetUnencryptedHTTP2(s.TLS == nil)

	return e
}

// Start implements Engine.
func (e *Standard) Start(l net.Listener) {
	secure := e.server.TLSConfig != nil
	e.open.Go(func() {
		// Both calls return when the listener is closed, and retry after other errors of Accept.
		if secure {
			_ = e.server.ServeTLS(l, "", "")
		} else {
			_ = e.server.Serve(l)
		}
	})
}

func (e *Standard) track(_ net.Conn, state http.ConnState) {
	switch state {
	case http.StateNew:
		e.open.Add(1)
	case http.StateHijacked, http.StateClosed:
		e.open.Done()
	}
}

// Wait implements Engine.
func (e *Standard) Wait() { e.open.Wait() }

// Shutdown implements Engine.
func (e *Standard) Shutdown() {
	go func() { _ = e.server.Shutdown(context.Background()) }() // it polls until Close has ended the connections
}

// Close implements Engine.
func (e *Standard) Close() { e.server.Close() }

// A serverLog lowers net/http's messages about clients to debug level, because any client can cause them.
type serverLog struct{ slog.Handler }

func (l serverLog) Handle(ctx context.Context, r slog.Record) error {
	serverFault := strings.Contains(r.Message, "panic serving") || strings.Contains(r.Message, "Accept error")
	if !serverFault {
		r.Level = slog.LevelDebug
		if !l.Enabled(ctx, r.Level) {
			return nil
		}
	}

	return l.Handler.Handle(ctx, r)
}

// serveStandard converts a request of net/http, and passes it to the connection's handler.
func serveStandard(w http.ResponseWriter, r *http.Request) {
	// net/http starts a goroutine for each HTTP/2 request.
	if r.ProtoMajor == 2 {
		growStack(0)
	}

	conn := r.Context().Value(connKey{}).(*standardConn)
	c := &standardClient{
		w:          w,
		r:          r,
		control:    http.NewResponseController(w),
		timeout:    defaultWriteTimeout,
		closeAfter: mayHaveTwoFramings(r),
	}

	request := &message.Request{
		Method:        r.Method,
		Target:        r.RequestURI,
		Host:          r.Host,
		Proto:         r.Proto,
		Header:        message.HeaderOf(r.Header),
		Version:       message.Version(10*r.ProtoMajor + min(r.ProtoMinor, 1)),
		ContentLength: r.ContentLength,
		TLS:           r.TLS,
		Context:       r.Context(),
		Text:          new(message.Text),
	}

	// net/http has removed the headers Transfer-Encoding and Trailer.
	if len(r.TransferEncoding) > 0 {
		request.Header.Add("Transfer-Encoding", "chunked")
	}
	for name := range r.Trailer {
		request.Header.Add("Trailer", name)
	}

	c.bodyEnded.Store(r.ContentLength == 0)
	if r.ContentLength != 0 {
		request.Body = c
	}

	// net/http closes while a pipelined request or a window update may still come.
	if c.closeAfter || r.ProtoMajor == 2 {
		linger(conn.socket)
	}

	if r.ProtoMajor == 1 {
		conn.handler().Serve(standardSocket{c}, request)
	} else {
		conn.handler().Serve(c, request)
	}

	c.finish(conn.socket)
}

// mayHaveTwoFramings reports whether a request may have come with both Content-Length and Transfer-Encoding. A proxy in
// front may then disagree about where it ends, so it must be its connection's last (RFC 9112, Section 6.1). net/http
// leaves no trace of the header that it ignores: the length in HTTP/1.1, and the encoding in HTTP/1.0.
func mayHaveTwoFramings(r *http.Request) bool {
	if r.ProtoAtLeast(1, 1) {
		return len(r.TransferEncoding) > 0
	}

	mayHaveBody := r.Method != http.MethodGet && r.Method != http.MethodHead
	return r.Header["Content-Length"] != nil || mayHaveBody
}
