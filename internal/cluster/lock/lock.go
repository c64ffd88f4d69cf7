// Package lock is the cluster's lock manager for applications. A Manager takes locks in the store.
// Serve offers them on a Unix socket to programs that aren't root, and Client is that socket's
// client. Run ties a command to a lock.
package lock

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"
)

const (
	// MaxName is the longest name of a lock, in bytes.
	MaxName = 200
	// Forever is the Wait of a request without a timeout.
	Forever time.Duration = -1
	// TTL is how long a lock is safe without a renewal. It is the length of the lease, and of the delay after the lease.
	// All versions of Drover in a cluster must agree on it.
	TTL = 15 * time.Second
)

// ErrBusy means that other processes held the lock for as long as the request could wait.
var ErrBusy = errors.New("the lock is held by another process")

// A Locker takes and lists locks. Its errors may wrap store.ErrUnavailable.
type Locker interface {
	// Acquire returns a lock, or an error that may wrap ErrBusy.
	Acquire(ctx context.Context, r Request) (Lock, error)
	// List returns the processes that hold or wait for a lock, by name and then in the order of the queue.
	List(ctx context.Context) ([]Holder, error)
}

// A Lock is held until it is released or lost.
type Lock interface {
	// Token returns the fencing token, which is greater than the token of every earlier, conflicting holder.
	Token() int64
	// Until returns the time before which the lock can't expire. The time advances while the cluster can be reached.
	Until() time.Time
	// Lost returns a channel that is closed when the lock is gone, or can't be renewed any more.
	Lost() <-chan struct{}
	// Release frees the lock. After an error, the lock expires.
	Release(ctx context.Context) error
}

// A Request describes the lock to acquire.
type Request struct {
	Name   string
	Shared bool
	Wait   time.Duration // 0 does not wait; Forever has no timeout
	Owner  Owner
}

// An Owner is the process that holds a lock, as its machine describes it.
type Owner struct {
	Machine string    `json:"machine"`
	User    string    `json:"user"`
	PID     int       `json:"pid"`
	Program string    `json:"program"` // without arguments, which may hold secrets
	Since   time.Time `json:"since"`   // when it asked for the lock, by its machine's clock
}

// A Holder is a process that holds a lock, or waits for it.
type Holder struct {
	Name    string `json:"name"`
	Shared  bool   `json:"shared"`
	Waiting bool   `json:"waiting"`
	Token   int64  `json:"token"`
	Owner
}

// CheckName returns an error unless name can be the name of a lock.
func CheckName(name string) error {
	switch {
	case name == "":
		return errors.New("the lock's name is empty: expected one such as cron/invoices")
	case len(name) > MaxName:
		return fmt.Errorf("the lock's name has %d bytes: expected at most %d", len(name), MaxName)
	case !isPrintable(name):
		return fmt.Errorf("the lock's name %q: expected printable text in UTF-8", name)
	}

	return nil
}

func isPrintable(text string) bool {
	return utf8.ValidString(text) && !strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) })
}
