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
)

// Errors returned by Verify. It also fails if the file can't be read.
var (
	ErrWrong = errors.New("unknown user or wrong password")
	ErrBusy  = errors.New("too many passwords wait to be checked")
)

// A Verifier bounds the CPU time that passwords take, and shares it among the clients.
type Verifier struct {
	slots chan struct{} // one for each hash that is being computed
	// A client waits in its lane, and only the first of each lane waits for a slot. So a flood
	// delays others by one hash.
	lanes [256]chan struct{}
	seed  maphash.Seed
}

// NewVerifier returns a Verifier that uses a quarter of the CPUs, or one.
func NewVerifier() *Verifier {
	v := &Verifier{slots: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/4)), seed: maphash.MakeSeed()}
	for i := range v.lanes {
		v.lanes[i] = make(chan struct{}, 1)
	}
	return v
}

// Verify returns nil if the list has this user and password. A password that was right before doesn't wait.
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
	if u.isProven(quick) && known {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, longestWait)
	defer cancel()

	for _, turn := range [...]chan struct{}{v.laneOf(client), v.slots} {
		select {
		case turn <- struct{}{}:
			defer func() { <-turn }()
		case <-ctx.Done():
			return ErrBusy
		}

		if u.isProven(quick) && known { // a browser sends several requests at once
			return nil
		}
	}

	if !u.matches([]byte(password)) || !known {
		return ErrWrong
	}

	u.proven.Store(new(quick))
	return nil
}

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

func (u *user) isProven(quick [sha256.Size]byte) bool {
	proven := u.proven.Load()
	return proven != nil && equal(proven[:], quick[:])
}

// laneOf takes an IPv6 network of 64 bits for one client.
func (v *Verifier) laneOf(client netip.Addr) chan struct{} {
	address := client.As16()
	if !client.Is4() {
		clear(address[8:])
	}
	return v.lanes[maphash.Bytes(v.seed, address[:])%uint64(len(v.lanes))]
}
