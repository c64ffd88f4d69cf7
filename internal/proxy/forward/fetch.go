package forward

import (
	"context"
	"errors"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/proxy/message"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
)

// An attempt sends the request to one server.
type attempt struct {
	w       message.ResponseWriter
	r       *message.Request
	pool    *pool
	servers *upstream.Pool
	pick    upstream.Request
	server  *upstream.Server
	next    *upstream.Server // holds a slot for the following attempt
	script  scriptBody       // only for FastCGI

	outcome   upstream.Outcome
	received  bool        // the server has sent something
	released  bool        // the server's slot is free
	reused    bool        // the connection has carried a request before
	reported  bool        // passive health has the result
	recovered bool        // a stale response stands in
	openEnded bool        // the response's body has no length
	hang      *time.Timer // nil without a hang time

	repeats      int // earlier attempts that reached a server
	revisited    int // servers of pick.Tried that pickEarlier has taken
	firstRefusal time.Time
}

// errRetryStatus ends an attempt whose response has a status of the pool's RetryOn.
var errRetryStatus = errors.New("the server's status asks for a retry")

// fetch sends r to the rule's pool, and writes the response to w.
func (x *exchange) fetch(w message.ResponseWriter, r *message.Request) {
	a := &x.attempt
	*a = attempt{w: w, r: r, pool: x.config.pools[x.Pool], servers: x.handler.options.Pools.Pool(x.Pool)}
	if a.pool == nil || a.servers == nil { // a reload has just removed the pool
		x.fail(upstream.ErrNoServer)
		return
	}

	x.prepare(r)

	// A gRPC client may wait for a response before it sends more, so its body is not collected.
	x.in.duplex = a.pool.http2 != nil && strings.HasPrefix(r.Header.Get("Content-Type"), "application/grpc")
	if !x.in.duplex {
		if err := x.in.collect(); err != nil {
			x.fail(err)
			return
		}
	}

	a.pick.Key = x.hashKey(a.pool)
	a.pick.Repeatable = x.repeatable()

	if a.pool.Cookie != "" {
		a.pick.Cookie, _ = x.request.Cookie(a.pool.Cookie)
	}

	// A client with a private connection goes back to the server that has authenticated it.
	if last := x.peer.server.Load(); last != nil && a.pick.Cookie == "" {
		a.pick.Cookie = last.Cookie()
	}

	var err error
	a.next, err = a.servers.Pick(r.Context, a.pick)
	for a.next != nil {
		err = x.try()
		if err == nil {
			return
		}

		w.Header().Reset()

		// After errRetryStatus, accept has already picked the next server.
		if a.next == nil {
			x.retry(err)
		}
		if a.next != nil {
			x.Retries++
		}
	}

	x.fail(err)
}

// try sends the request to the next server. It returns an error only if it has written no final response.
func (x *exchange) try() (err error) {
	a := &x.attempt
	a.server = a.next
	a.next = nil
	a.received = false
	a.released = false
	a.reused = false
	a.outcome = upstream.Failed

	x.ServerName = a.server.Address()
	x.ServerStatus = 0
	x.watchHang()

	// The server must also be released when abort panics.
	defer func() { x.endAttempt(err) }()

	switch a.pool.Protocol {
	case model.HTTP2:
		err = x.tryHTTP2()
	case model.FCGI:
		err = x.tryFastCGI()
	default:
		err = x.tryHTTP1()
	}

	a.outcome = outcomeOf(err)
	return err
}

// endAttempt reports an attempt's failure, if any, and frees the server's slot if that is still taken.
func (x *exchange) endAttempt(err error) {
	a := &x.attempt
	failed := a.outcome == upstream.Failed || a.outcome == upstream.Lost
	_, bodyErr := x.in.state()

	// A failure on the client's side must not count against the server, nor the end of a silent stream.
	if failed {
		clientFailed := bodyErr != nil || x.out.err != nil || x.clientLeft() || x.callExpired()
		streamEnded := x.out.cut && !x.Cut
		if clientFailed || streamEnded {
			a.outcome = upstream.Canceled
		}
	}

	x.reportFailure(err)
	if !a.released {
		a.released = true
		a.server.Release(outcomeForServer(a.outcome, err))
	}
}

// release frees the server's slot once the whole response is read. The goroutine that reads ahead may call it.
func (x *exchange) release() {
	x.attempt.released = true
	x.attempt.server.Release(upstream.Answered)
}

// accept decides on a server's final response, whose headers are in the attempt's writer. It reports false if another
// server gets the request instead.
func (x *exchange) accept(status int) bool {
	a := &x.attempt
	x.FirstByte = time.Since(x.Start)
	x.ServerStatus = status
	x.request.Server = x.ServerName
	x.reportResponse(status)

	// If no other server can take the request, the client gets this response after all.
	wantsRetry := slices.Contains(a.pool.RetryOn, status) && x.repeatable()
	if wantsRetry && x.repeat(a.servers.Retry) {
		return false
	}

	if x.peer.isPrivate() {
		x.peer.server.Store(a.server)
	}

	if a.pool.Cookie != "" {
		x.setPersistenceCookie()
	}

	return true
}

// setPersistenceCookie binds the client to the attempt's server, unless it is bound to that server already.
func (x *exchange) setPersistenceCookie() {
	a := &x.attempt
	value := a.server.Cookie()
	if value == "" || value == a.pick.Cookie {
		return
	}

	x.out.cookie = a.pool.Cookie + "=" + value + "; Path=/; HttpOnly"
	if x.request.Scheme == "https" {
		x.out.cookie += "; Secure"
	}
}

// fail answers a request for which no server has a response.
func (x *exchange) fail(err error) {
	a := &x.attempt
	status := http.StatusBadGateway
	file := ""

	_, bodyErr := x.in.state()
	switch {
	case bodyErr != nil:
		status = statusOfBody(bodyErr)
		err = bodyErr

		truncated := status == http.StatusBadRequest && x.clientLeft()
		if truncated || status == StatusClientLeft {
			// The client may have closed only its half of the connection, and still read. So it gets
			// status 400, while the record says that it has left.
			defer func() { x.Status = StatusClientLeft }()
			status = http.StatusBadRequest
		}

	case x.clientLeft():
		x.abort(context.Canceled)

	case x.callExpired():
		x.answerExpiredCall()
		return

	case a.server == nil,
		a.outcome == upstream.Refused && a.pool.SorryPage != "":
		status = http.StatusServiceUnavailable
		a.w.Header().Set("Retry-After", retryAfter)
		if a.pool != nil {
			file = a.pool.SorryPage
		}

	case errors.Is(err, os.ErrDeadlineExceeded) || errors.Is(err, context.DeadlineExceeded):
		status = http.StatusGatewayTimeout
	}

	x.Err = err
	x.sendError(a.w, status, file)
}

// hashKey returns the text that picks the server in a pool with a consistent hash.
func (x *exchange) hashKey(p *pool) string {
	if p.Scheduler != model.ConsistentHash {
		return ""
	}

	switch p.HashOn.On {
	case model.Path:
		return x.Path
	case model.Query:
		return x.Path + "?" + x.request.Query
	case model.Header:
		if p.hashHeader == "Host" {
			return x.Request.Host
		}
		return x.Request.Header.Get(p.hashHeader)
	case model.Cookie:
		value, _ := x.request.Cookie(p.HashOn.Name)
		return value
	case model.Value:
		return p.hashText.Expand(&x.request)
	}

	// The key is the client's address. Unless the peer is a trusted proxy, that text exists already.
	if !x.trusted {
		return x.peer.ip
	}

	return x.Client.Addr().String()
}
