package htpasswd

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"net/netip"
	"runtime"
	"time"
)

const (
	longestPassword = 1024 // bytes; the time of $5$ and $6$ grows with the length
	longestWait     = 10 * time.Second
	abandonPenalty  = time.Second            // how long a lane stays closed after a guess that was not hashed
	shortestGuess   = 100 * time.Millisecond // how long a wrong password holds its lane, however fast its hash is
)

// Errors returned by Verify. It also fails if the file can't be read.
var (
	ErrWrong = errors.New("unknown user or wrong password")
	ErrBusy  = errors.New("too many passwords wait to be checked")
)

// A Verifier bounds the CPU time that passwords take, and shares it among the clients.
type Verifier struct {
	slots semaphore // one for each hash that is being computed
	// A client waits in its lane, and only the first of each lane waits for a slot. So a flood
	// delays others by one hash.
	lanes [256]semaphore
	seed  maphash.Seed
}

// NewVerifier returns a Verifier that uses a quarter of the CPUs, or one.
func NewVerifier() *Verifier {
	v := &Verifier{slots: make(semaphore, max(1, runtime.GOMAXPROCS(0)/4)), seed: maphash.MakeSeed()}
	for i := range v.lanes {
		v.lanes[i] = make(semaphore, 1)
	}
	return v
}

// Verify returns nil if the list has this user and password. A client that repeats its right password doesn't wait.
// Any other takes its turn, or the lack of a quick answer would tell it for free that a guess is wrong.
func (v *Verifier) Verify(ctx context.Context, l *List, client netip.Addr, name, password string) error {
	all, err := l.users()
	if err != nil {
		return err
	}
	if len(all.all) == 0 || len(password) > longestPassword {
		return ErrWrong
	}

	u, known := all.find(name)
	quick := sha256.Sum256(append(append(make([]byte, 0, 256), u.hash...), password...))
	if known && u.proven.admits(client, quick) {
		return nil
	}

	isProven := func() bool { return u.proven.matches(quick) && known }
	isRight := func() bool { return u.matches([]byte(password)) && known }

	ctx, cancel := context.WithTimeout(ctx, longestWait)
	defer cancel()

	lane := v.laneOf(client)
	if !lane.enter(ctx) {
		return ErrBusy
	}

	if isProven() {
		u.proven.add(client, quick)
		lane.leave()
		return nil
	}

	if !v.slots.enter(ctx) {
		// The wait has told the client that its guess is wrong, so hanging up must not speed up the next one.
		time.AfterFunc(abandonPenalty, lane.leave)
		return ErrBusy
	}
	defer v.slots.leave()

	var penalty time.Duration
	defer func() { time.AfterFunc(penalty, lane.leave) }()

	// Another client may have proven the password meanwhile.
	began := time.Now()
	if !isProven() && !isRight() {
		penalty = shortestGuess - time.Since(began)
		return ErrWrong
	}

	u.proven.add(client, quick)
	return nil
}

// A semaphore admits as many callers as its capacity, in the order of their arrival.
type semaphore chan struct{}

// enter returns false if ctx ends first.
func (s semaphore) enter(ctx context.Context) bool {
	select {
	case s <- struct{}{}:
		return true
	case <-ctx.Done():
		return false
	}
}

func (s semaphore) leave() { <-s }

// find returns a user. For an unknown name it returns another, always the same, whose hash takes as
// long as a real name's.
func (u *users) find(name string) (found *user, known bool) {
	sum := sha256.Sum256(append(append(make([]byte, 0, 128), u.secret[:]...), name...))
	found = u.byName[name]
	if found != nil {
		return found, true
	}
	return u.all[binary.BigEndian.Uint32(sum[:])%uint32(len(u.all))], false
}

// laneOf takes an IPv6 network of 64 bits for one client.
func (v *Verifier) laneOf(client netip.Addr) semaphore {
	address := client.As16()
	if !client.Is4() {
		clear(address[8:])
	}
	return v.lanes[maphash.Bytes(v.seed, address[:])%uint64(len(v.lanes))]
}
