package remote

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"
)

// Since OpenSSH 9.8, sshd adds up a penalty for each failed login from an address, and bars the
// address once more than 15 seconds are outstanding (sshd_config(5), PerSourcePenalties). The first
// two values are sshd's defaults.
const (
	deniedPenalty  = 5 * time.Second // authfail
	hostKeyPenalty = time.Second     // noauth: we hang up before the login
	penaltyBudget  = 8 * time.Second // a login waits while more than this is outstanding
)

// The pauses after refused logins grow from firstPause to longestPause. They allow four logins in ten minutes, and
// fail2ban bans at five.
const (
	firstPause   = 5 * time.Second
	pauseFactor  = 8
	longestPause = 5 * time.Minute
)

// A Dialer opens sessions without getting this machine barred. It logs in to each server one session at a time, which
// also keeps below sshd's MaxStartups, and all callers share the pause after a refusal. The zero value is ready to use.
type Dialer struct {
	mu    sync.Mutex // protects gates
	gates map[Address]*gate
}

// Open logs in to a server that presents one of hostKeys, and starts the forced command that the server's
// authorized_keys sets for key. The session ends with ctx. During the pause after ErrDenied or ErrHostKey, Open returns
// that error without connecting.
func (d *Dialer) Open(ctx context.Context, to Address, key Key, hostKeys []PublicKey) (s *Session, err error) {
	err = d.Do(ctx, to, func() (err error) {
		s, err = open(ctx, to, key, hostKeys)
		return err
	})
	return s, err
}

// Do paces a login that the caller makes by other means, such as the ssh program. It calls login
// when the server's turn has come, or returns the error of a recent call. An error of login that
// matches ErrDenied or ErrHostKey begins a pause.
func (d *Dialer) Do(ctx context.Context, to Address, login func() error) error {
	return d.gate(to).pass(ctx, login)
}

// Retry ends the pause for a server, so that the next Open connects. That call may still wait a few seconds for sshd's
// penalty to run down.
func (d *Dialer) Retry(to Address) { d.gate(to).retries.Add(1) }

func (d *Dialer) gate(to Address) *gate {
	d.mu.Lock()
	defer d.mu.Unlock()

	if d.gates == nil {
		d.gates = map[Address]*gate{}
	}
	if d.gates[to] == nil {
		d.gates[to] = &gate{turn: make(chan struct{}, 1)}
	}

	return d.gates[to]
}

// A gate paces the logins to one server.
type gate struct {
	retries atomic.Uint64 // calls of Retry

	turn       chan struct{} // a lock that protects what follows
	err        error         // of the last login
	errRetries uint64        // retries when that login began
	errUntil   time.Time     // callers that arrive before this get err
	pause      time.Duration // after the last ErrDenied
	penaltyEnd time.Time     // our estimate of when sshd's penalty ends
}

// pass calls login when it is safe to, or returns the error of a recent call.
func (g *gate) pass(ctx context.Context, login func() error) error {
	arrived := time.Now()

	select {
	case g.turn <- struct{}{}:
		defer func() { <-g.turn }()
	case <-ctx.Done():
		return ctx.Err()
	}

	if g.err != nil && g.errRetries == g.retries.Load() && arrived.Before(g.errUntil) {
		return g.err
	}

	if wait := time.Until(g.penaltyEnd.Add(-penaltyBudget)); wait > 0 {
		select {
		case <-time.After(wait):
		case <-ctx.Done():
			return ctx.Err()
		}
	}

	retries := g.retries.Load()
	err := login()
	if ctx.Err() == nil { // one caller's cancellation says nothing about the server
		g.errRetries = retries
		g.record(err)
	}

	return err
}

// record stores a login's result. Any error also goes to the callers that were waiting, so a dead server costs them
// one timeout together.
func (g *gate) record(err error) {
	now := time.Now()
	g.err = err
	g.errUntil = now

	if g.penaltyEnd.Before(now) {
		g.penaltyEnd = now
	}

	switch {
	case err == nil:
		g.pause = 0
	case errors.Is(err, ErrDenied):
		g.pause = min(max(pauseFactor*g.pause, firstPause), longestPause)
		g.errUntil = now.Add(g.pause)
		g.penaltyEnd = g.penaltyEnd.Add(deniedPenalty)
	case errors.Is(err, ErrHostKey):
		g.errUntil = now.Add(firstPause)
		g.penaltyEnd = g.penaltyEnd.Add(hostKeyPenalty)
	}
}
