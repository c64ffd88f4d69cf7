package lock

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/net/control"
)

// responseTimeout is how much longer than a request's wait the agent may take. It covers the agent's own timeouts.
const responseTimeout = 20 * time.Second

// ErrNoAgent means that nothing listens on the socket.
var ErrNoAgent = errors.New("no agent offers locks on this machine")

// ErrLimit means that the user is past one of the agent's Limits.
var ErrLimit = errors.New("too many locks")

// A Client is a Locker that sends its requests to the agent's socket.
type Client struct{ agent *control.Client }

// NewClient returns a client of the socket at path.
func NewClient(path string) *Client { return &Client{control.NewClient(path, ErrNoAgent)} }

// A refusal is an error with the agent's message. For errors.Is, it matches the sentinel error kind.
type refusal struct {
	error
	kind error
}

func (r refusal) Is(target error) bool { return target == r.kind }

// classify makes the agent's refusals match the errors of a Manager.
func classify(err error) error {
	kinds := map[int]error{
		http.StatusConflict:           ErrBusy,
		http.StatusServiceUnavailable: store.ErrUnavailable,
		http.StatusTooManyRequests:    ErrLimit,
	}

	if e, ok := errors.AsType[*control.Error](err); ok && kinds[e.Status] != nil {
		return refusal{err, kinds[e.Status]}
	}

	return err
}

// List implements Locker.
func (c *Client) List(ctx context.Context) (holders []Holder, err error) {
	ctx, cancel := context.WithTimeout(ctx, responseTimeout)
	defer cancel()

	err = c.agent.Do(ctx, http.MethodGet, route, nil, &holders)
	return holders, classify(err)
}

// Acquire implements Locker. The agent fills in the owner, apart from its program.
func (c *Client) Acquire(ctx context.Context, r Request) (Lock, error) {
	query := url.Values{"name": {r.Name}, "shared": {strconv.FormatBool(r.Shared)}, "program": {r.Owner.Program}}

	// The lock lasts as long as the connection, so ctx may end the connection only until Acquire returns.
	connCtx, disconnect := context.WithCancelCause(context.WithoutCancel(ctx))
	stop := context.AfterFunc(ctx, func() { disconnect(ctx.Err()) })
	defer stop()

	if r.Wait >= 0 {
		query.Set("wait", strconv.FormatFloat(r.Wait.Seconds(), 'f', -1, 64))

		errTimeout := fmt.Errorf("%w (the agent does not answer)", store.ErrUnavailable)
		timer := time.AfterFunc(r.Wait+responseTimeout, func() { disconnect(errTimeout) })
		defer timer.Stop()
	}

	body, err := c.agent.Open(connCtx, http.MethodPost, route+"?"+query.Encode(), nil)
	if err != nil {
		// The first cause wins, so a timeout is reported rather than the cancellation that follows from it.
		disconnect(err)
		return nil, classify(context.Cause(connCtx))
	}

	// The first heartbeat grants the lock.
	l := &clientLock{body: body, lines: json.NewDecoder(body), disconnect: disconnect, lost: make(chan struct{})}
	l.token, err = l.readHeartbeat()
	if err != nil {
		disconnect(err)
		body.Close()
		return nil, classify(context.Cause(connCtx))
	}

	go l.follow()
	return l, nil
}

// clientLock is a Client's Lock.
type clientLock struct {
	body       io.Closer
	lines      *json.Decoder
	disconnect context.CancelCauseFunc
	token      int64
	until      atomic.Int64 // a time.Duration of CLOCK_MONOTONIC
	lost       chan struct{}
}

// readHeartbeat reads one line from the agent, and stores the lock's new expiry.
func (l *clientLock) readHeartbeat() (token int64, err error) {
	var b heartbeat
	if err := l.lines.Decode(&b); err != nil {
		return 0, fmt.Errorf("read the agent's answer: %w", err)
	}

	l.until.Store(b.Until * int64(time.Millisecond))
	return b.Token, nil
}

// follow reads heartbeats until the connection ends. Closing the connection frees the lock, so follow leaves the
// closing to Release.
func (l *clientLock) follow() {
	defer close(l.lost)

	for {
		if _, err := l.readHeartbeat(); err != nil {
			return
		}
	}
}

func (l *clientLock) Token() int64          { return l.token }
func (l *clientLock) Lost() <-chan struct{} { return l.lost }

func (l *clientLock) Until() time.Time {
	// The clocks are read in this order so that a pause between the two reads makes the result earlier, never later.
	now := time.Now()
	return now.Add(time.Duration(l.until.Load()) - monotonic())
}

func (l *clientLock) Release(context.Context) error {
	l.disconnect(nil)
	<-l.lost
	return l.body.Close()
}
