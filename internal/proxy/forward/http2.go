package forward

import (
	"bytes"
	"cmp"
	"context"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptrace"
	"net/url"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
)

// dialKey is the context key of the function that connects to an attempt's server.
type dialKey struct{}

// newTransport returns the client for a pool that speaks HTTP/2. TLS is added by the dialer, as for HTTP/1.1.
func newTransport() *http.Transport {
	t := &http.Transport{
		DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
			connect := ctx.Value(dialKey{}).(func() (net.Conn, error))
			conn, err := connect()
			if err != nil {
				return nil, err
			}
			return struct{ net.Conn }{conn}, nil
		},
		Protocols:              new(http.Protocols),
		DisableCompression:     true,
		IdleConnTimeout:        30 * time.Second,
		MaxResponseHeaderBytes: 256 << 10,
		HTTP2:                  &http.HTTP2Config{MaxReceiveBufferPerStream: 256 << 10},
	}

	t.Protocols.SetUnencryptedHTTP2(true)
	return t
}

// tryHTTP2 sends the request on a new stream, and relays the response.
func (x *exchange) tryHTTP2() error {
	a := &x.attempt
	ctx, s := newStream(x)
	defer s.end()

	var interim interimRelay
	request := s.request(ctx, x, &interim)

	transport := http.RoundTripper(a.pool.http2)
	if a.pool.SendProxy != 0 || request.Trailer != nil {
		// The connection is not shared. The PROXY protocol header names one client, and trailers that follow an
		// early answer make some servers close the whole connection.
		conn, err := a.pool.http2.NewClientConn(request.Context(), "http", request.URL.Host)
		if err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		defer conn.Close()

		s.connected(x)
		transport = conn
	}

	response, err := transport.RoundTrip(request)
	interim.close()
	a.received = s.received.Load()
	if err != nil {
		return cmp.Or(context.Cause(ctx), err)
	}
	defer response.Body.Close()

	s.response = response
	s.responseStarted()

	h := a.w.Header()
	*h = append(*h, message.HeaderOf(response.Header)...)
	for name := range response.Trailer {
		h.Add("Trailer", name)
	}

	if !x.accept(response.StatusCode) {
		return errRetryStatus
	}

	length := response.ContentLength
	if a.r.Method == http.MethodHead || !message.HasBody(response.StatusCode) {
		length = 0
	} else if length == 0 && h.Has("Content-Length") {
		length = 1 // trailers may still follow, and only a read finds them
	}

	// HTTP/1.1 has trailers only after chunks.
	if len(response.Trailer) > 0 && length != 0 && a.r.Version == message.HTTP11 {
		h.Del("Content-Length")
	}

	x.relay(response.StatusCode, length, s)
	return nil
}

// request converts the attempt's request for the Transport. The strings are cloned, because the
// Transport may keep them after the exchange has ended.
func (s *stream) request(ctx context.Context, x *exchange, interim *interimRelay) *http.Request {
	r := x.attempt.r

	// The dialer may outlive the exchange, so it must not use x.
	handler := x.handler
	pool := x.attempt.pool
	key := x.key()
	ctx = context.WithValue(ctx, dialKey{}, func() (net.Conn, error) { return handler.connect(pool, key) })

	interim.x = x
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		GotConn:              func(httptrace.GotConnInfo) { s.connected(x) },
		GotFirstResponseByte: func() { s.received.Store(true) },
		WroteRequest:         s.wroteRequest,
		Got1xxResponse:       interim.pass,
	})

	// Opaque passes the path on byte for byte.
	target := &url.URL{Scheme: "http", Host: key.Host()}
	target.Opaque, target.RawQuery, target.ForceQuery = strings.Cut(strings.Clone(x.target), "?")
	if strings.HasPrefix(target.Opaque, "//") {
		// In Opaque, two slashes would begin a host's name.
		target.Path, _ = url.PathUnescape(target.Opaque)
		target.RawPath = target.Opaque
		target.Opaque = ""
	}

	out := &http.Request{
		Method: strings.Clone(r.Method),
		URL:    target,
		Host:   strings.Clone(x.host),
		Header: x.fields.Clone().Map(),
	}
	if out.Header["User-Agent"] == nil {
		out.Header["User-Agent"] = []string{""} // keeps the Transport from adding its own
	}

	if r.Header.HasToken("Te", "trailers") {
		out.Header["Te"] = []string{"trailers"}
	}
	if r.ContentLength != 0 {
		s.addBody(x, out)
	}

	return out.WithContext(ctx)
}

// addBody adds the client's body to out. The collected bytes are copied, because the Transport may
// read them after the exchange has ended.
func (s *stream) addBody(x *exchange, out *http.Request) {
	out.ContentLength = x.attempt.r.ContentLength

	if x.sendsTrailers() {
		s.trailer = http.Header{}
		for _, name := range x.trailerNames() {
			s.trailer[name] = nil
		}

		if x.in.ended {
			maps.Copy(s.trailer, x.trailers().Map())
		}

		out.Trailer = s.trailer
	}

	var arrived io.ReaderAt = bytes.NewReader(bytes.Clone(x.in.collected))
	if x.in.spooled != nil {
		arrived = x.in.spooled
	}

	size := x.in.size
	whole := x.in.ended
	body := func() (io.ReadCloser, error) {
		return streamUpload{s: s, collected: io.NewSectionReader(arrived, 0, size), whole: whole}, nil
	}
	out.Body, _ = body()

	if whole {
		out.GetBody = body // lets the Transport repeat a stream that the server has refused unread
		if x.in.buffered() && size > 0 {
			out.ContentLength = size
		}
	}
}
