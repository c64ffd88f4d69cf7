package console

import (
	"context"
	"encoding/hex"
	"net/http"
	"runtime/debug"

	"golang.org/x/crypto/argon2"

	"github.com/drover-lvs/drover/internal/net/control"
)

// A cost is the work of one argon2id hash.
type cost struct {
	Passes uint32 `json:"passes"`
	Memory uint32 `json:"memory_kib"`
}

// defaultCost is the second choice of RFC 9106, Section 4, on one thread: the other cores forward packets.
var defaultCost = cost{Passes: 3, Memory: 64 << 10}

type passwordHash struct {
	cost
	Salt string `json:"salt"`
	Sum  string `json:"sum"`
}

// How many passwords may be in one hashing queue (a lane) at once, including the one that is being hashed.
const (
	laneLength = 16
	laneShare  = 4 // of one client
)

var errBusy = control.Refuse(http.StatusTooManyRequests, "too many people are logging in: try again in a few seconds")

// A lane is a queue that hashes one password at a time, which bounds memory and CPU. Browsers that a user has logged in
// with before have their own lane, so a flood of logins from unknown browsers does not delay them.
type lane struct {
	waiting, working chan struct{}
	shares           quota
	freeMemory       func()
}

func newLane() *lane {
	return &lane{make(chan struct{}, laneLength), make(chan struct{}, 1), quota{each: laneShare}, debug.FreeOSMemory}
}

// A place is a password-hashing queue (a lane) together with the client that waits in it. The client is a user name, or
// the source address of a browser that the user has not logged in with before.
type place struct {
	*lane
	client string
}

// hash waits for its turn in the hashing queue and returns the argon2id hash of password. It returns errBusy at once if
// the queue, or the client's share of it, is full.
func (l place) hash(ctx context.Context, password, salt string, c cost) (passwordHash, error) {
	defer l.shares.leave(l.client)

	if !l.shares.enter(l.client) {
		return passwordHash{}, errBusy
	}

	select {
	case l.waiting <- struct{}{}:
		defer func() { <-l.waiting }()
	default:
		return passwordHash{}, errBusy
	}

	select {
	case l.working <- struct{}{}:
		defer func() { <-l.working }()
	case <-ctx.Done():
		return passwordHash{}, errBusy
	}

	sum := argon2.IDKey([]byte(password), []byte(salt), c.Passes, c.Memory, 1, 32)
	l.freeMemory() // or the collector lets several of these blocks pile up
	return passwordHash{c, salt, hex.EncodeToString(sum)}, nil
}
