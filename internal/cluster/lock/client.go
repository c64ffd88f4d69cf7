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

// answerTimeout is how much longer than a request's wait the agent may take. It covers the agent's own timeouts.
const answerTimeout = 20 * time.Second

// ErrNoAgent means that nothing listens on the socket.
var ErrNoAgent = errors.New("no agent offers locks on this machine")

// ErrLimit means that the user is past one of the agent's Limits.
var ErrLimit = errors.New("too many locks")

// A Client is a Locker that asks the agent on its socket.
type Client struct{ agent *control.Client }

// NewClient returns a client of the socket at path.
func NewClient(path string) *Client { return &Client{control.NewClient(path, ErrNoAgent)} }

// A refusal has the agent's words, and the error that they stand for.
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
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()

	err = c.agent.Do(ctx, http.MethodGet, route, nil, &holders)
	return holders, classify(err)
}

// Acquire implements Locker. The agent fills in the owner, apart from its program.
func (c *Client) Acquire(ctx context.Context, r Request) (Lock, error) {
	query := url.Values{"name": {r.Name}, "shared": {strconv.FormatBool(r.Shared)}, "program": {r.Owner.Program}}

	// The connection is the lock, so it outlives ctx.
	open, hangUp := context.WithCancelCause(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, func() { hangUp(ctx.Err()) })()

	if r.Wait >= 0 {
		query.Set("wait", strconv.FormatFloat(r.Wait.Seconds(), 'f', -1, 64))
		silent := fmt.Errorf("%w (the agent does not answer)", store.ErrUnavailable)
		defer time.AfterFunc(r.Wait+answerTimeout, func() { hangUp(silent) }).Stop()
	}

	l := &remote{lost: make(chan struct{}), hangUp: hangUp}
	body, err := c.agent.Open(open, http.MethodPost, route+"?"+query.Encode(), nil)
	if err == nil {
		l.body = body
		l.lines = json.NewDecoder(body)
		l.token, err = l.next()
	}
	if err != nil {
		hangUp(err)
		if body != nil {
			body.Close()
		}
		return nil, classify(context.Cause(open))
	}

	go l.follow()
	return l, nil
}

// remote is a Client's Lock.
type remote struct {
	body   io.Closer
	lines  *json.Decoder
	hangUp context.CancelCauseFunc
	token  int64
	until  atomic.Int64 // a time.Duration of CLOCK_MONOTONIC
	lost   chan struct{}
}

func (l *remote) next() (token int64, err error) {
	var b beat
	if err := l.lines.Decode(&b); err != nil {
		return 0, fmt.Errorf("read the agent's answer: %w", err)
	}
	l.until.Store(b.Until * int64(time.Millisecond))
	return b.Token, nil
}

// follow reads the agent's lines until the connection ends. It leaves closing to Release, which frees the lock.
func (l *remote) follow() {
	defer close(l.lost)
	for {
		if _, err := l.next(); err != nil {
			return
		}
	}
}

func (l *remote) Token() int64          { return l.token }
func (l *remote) Lost() <-chan struct{} { return l.lost }

func (l *remote) Until() time.Time {
	now := time.Now()
	return now.Add(time.Duration(l.until.Load()) - monotonic())
}

func (l *remote) Release(context.Context) error {
	l.hangUp(nil)
	<-l.lost
	return l.body.Close()
}
