package load

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptrace"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	vegeta "github.com/tsenart/vegeta/v12/lib"
)

const (
	seqHeader      = "X-Vegeta-Seq" // vegeta numbers its requests in this header
	maxHeaderBytes = 256 << 10
)

var errNotSent = errors.New("not sent")

// A transport sends vegeta's requests, and keeps what vegeta's results lose: the error's type, and the body's size.
type transport struct {
	base    *http.Transport
	plan    *schedule
	options *Options
	opened  atomic.Uint64 // connections
	resent  atomic.Uint64 // times that net/http has repeated a request

	mu        sync.Mutex // protects what follows
	exchanges map[uint64]*exchange
	peak      int // the most exchanges at once
}

// An exchange is one request in flight, and the body of its response.
type exchange struct {
	body      io.ReadCloser
	cancel    context.CancelFunc
	connected atomic.Bool
	bytes     uint64
	err       error
	aborted   bool // the test was interrupted first
	test      context.Context
}

// deadlineKey is the context key that carries a request's deadline to its dial.
type deadlineKey struct{}

func newTransport(o *Options, plan *schedule) *transport {
	t := &transport{plan: plan, options: o, exchanges: map[uint64]*exchange{}}
	t.base = &http.Transport{ // without Proxy, it ignores HTTP_PROXY
		DialContext:            t.dial,
		TLSClientConfig:        o.TLS,
		TLSHandshakeTimeout:    o.Timeout,
		DisableKeepAlives:      !o.KeepAlive,
		DisableCompression:     true,
		MaxIdleConnsPerHost:    o.Connections,
		MaxResponseHeaderBytes: maxHeaderBytes,
	}

	if o.KeepAlive {
		t.base.MaxConnsPerHost = o.Connections
	}

	return t
}

// dial connects within the time of its request. net/http would let it go on after the request has ended.
func (t *transport) dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithDeadline(t.plan.ctx, ctx.Value(deadlineKey{}).(time.Time))
	defer cancel()

	conn, err := t.options.Dial(ctx, network, cmp.Or(t.options.Address, address))
	if err != nil {
		return nil, err
	}

	t.opened.Add(1)

	// End with a reset. After a FIN the port stays in TIME_WAIT here, so ports run out. A director
	// in DR mode keeps its entry too, and sends the port's next connection to the same server
	// without scheduling or counting it.
	if tcp, ok := conn.(*net.TCPConn); ok {
		_ = tcp.SetLinger(0) // it fails only on a closed connection
	}

	return conn, nil
}

// RoundTrip sends a request, unless it has waited longer than the timeout for its turn.
func (t *transport) RoundTrip(req *http.Request) (*http.Response, error) {
	seq, err := strconv.ParseUint(req.Header.Get(seqHeader), 10, 64)
	if err != nil {
		return nil, err
	}

	e := &exchange{test: t.plan.ctx}

	t.mu.Lock()
	t.exchanges[seq] = e
	t.peak = max(t.peak, len(t.exchanges))
	t.mu.Unlock()

	if time.Since(t.plan.due(seq)) >= t.options.Timeout {
		return nil, e.fail(errNotSent)
	}

	deadline := time.Now().Add(t.options.Timeout)
	ctx := context.WithValue(t.plan.ctx, deadlineKey{}, deadline)
	ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GotConn: func(httptrace.GotConnInfo) {
		if e.connected.Swap(true) {
			t.resent.Add(1)
		}
	}})

	ctx, e.cancel = context.WithDeadline(ctx, deadline)
	req = req.Clone(ctx)
	req.Header.Del(seqHeader)

	response, err := t.base.RoundTrip(req)
	if err != nil {
		e.cancel()
		return nil, e.fail(err)
	}

	if response.StatusCode == http.StatusSwitchingProtocols { // the body is the connection, and ignores the deadline
		response.Body.Close()
		response.Body = http.NoBody
	}

	e.body = response.Body
	response.Body = e
	return response, nil
}

func (e *exchange) fail(err error) error {
	e.err = err
	e.aborted = e.test.Err() != nil
	return err
}

func (e *exchange) Read(p []byte) (int, error) {
	n, err := e.body.Read(p)
	e.bytes += uint64(n)
	if err != nil && err != io.EOF {
		return n, e.fail(err)
	}
	return n, err
}

func (e *exchange) Close() error {
	defer e.cancel()
	return e.body.Close()
}

// sample joins vegeta's result with its exchange. finished is false if the test was interrupted
// before the request ended.
func (t *transport) sample(r *vegeta.Result) (s Sample, finished bool) {
	t.mu.Lock()
	e := cmp.Or(t.exchanges[r.Seq], &exchange{})
	delete(t.exchanges, r.Seq)
	t.mu.Unlock()

	s = Sample{
		Due:    t.plan.offset(r.Seq),
		Wait:   max(0, r.Timestamp.Sub(t.plan.due(r.Seq))),
		Status: int(r.Code),
		Bytes:  e.bytes,
	}
	s.Latency = s.Wait + r.Latency
	switch {
	case e.err != nil:
		s.Cause, s.Detail = causeOf(e.err, e.connected.Load())
		if s.Cause == Timeout && e.body != nil {
			s.Detail = "it began, but did not end"
		}
	case r.Code == 0: // net/http's client has refused the response
		s.Cause = Other
		s.Detail = "the response is invalid, such as a redirect to a malformed URL"
	default:
		s.Cause = causeOfStatus(s.Status)
		s.Server = r.Headers.Get(t.options.ServerHeader)
		s.Location = r.Headers.Get("Location")
	}
	return s, !e.aborted
}
