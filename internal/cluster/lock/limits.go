package lock

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/user"
	"strconv"
	"strings"
	"sync"

	"golang.org/x/sys/unix"
	"golang.org/x/time/rate"

	"github.com/drover-lvs/drover/internal/net/control"
)

const (
	// spareConnections is how many connections past a user's limit still get an answer that says so.
	spareConnections = 16
	// maxUnread is how much of the socket's buffer a holder's unread lines may fill.
	maxUnread = 32 << 10
)

// Limits apply to each user of the socket, so that no user can fill the store or starve another.
type Limits struct {
	Locks int // held and waited for, together
	Rate  int // requests a second
}

// A limiter is a listener that counts each user's connections.
type limiter struct {
	net.Listener
	limits func() Limits

	mu    sync.Mutex // protects users, and the counts in each account
	users map[uint32]*account
}

// An account is what one user has in use. The limiter's mutex guards its counts.
type account struct {
	name               func() string
	rate               *rate.Limiter
	connections, locks int
}

func newLimiter(l net.Listener, limits func() Limits) *limiter {
	return &limiter{Listener: l, limits: limits, users: map[uint32]*account{}}
}

// Accept returns a *caller. It closes the connections of a user who has far too many.
func (l *limiter) Accept() (net.Conn, error) {
	for {
		conn, err := l.Listener.Accept()
		if err != nil {
			return nil, err
		}

		if c := l.admit(conn); c != nil {
			return c, nil
		}

		conn.Close()
	}
}

// admit counts a connection for its user. It returns nil if the user is unknown, or has too many connections.
func (l *limiter) admit(conn net.Conn) *caller {
	c := &caller{Conn: conn, limiter: l}

	var peer *unix.Ucred
	c.control(func(fd int) { peer, _ = unix.GetsockoptUcred(fd, unix.SOL_SOCKET, unix.SO_PEERCRED) })
	if peer == nil {
		return nil
	}

	limits := l.limits()

	l.mu.Lock()
	defer l.mu.Unlock()

	if l.users[peer.Uid] == nil {
		l.users[peer.Uid] = &account{
			name: sync.OnceValue(func() string { return UserName(int(peer.Uid)) }),
			rate: rate.NewLimiter(rate.Limit(limits.Rate), limits.Rate),
		}
	}

	c.pid = int(peer.Pid)
	c.account = l.users[peer.Uid]
	if c.account.connections >= limits.Locks+spareConnections {
		return nil
	}

	c.account.connections++
	return c
}

// UserName returns the name of a user, or its number if it has none.
func UserName(uid int) string {
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		return u.Username
	}
	return strconv.Itoa(uid)
}

// A caller is a connection, with the process at its other end.
type caller struct {
	net.Conn
	limiter *limiter
	account *account
	pid     int
	closed  sync.Once
}

type callerKey struct{}

func withCaller(ctx context.Context, c net.Conn) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

func callerOf(ctx context.Context) *caller { return ctx.Value(callerKey{}).(*caller) }

// count adds n to one of the account's counts, and returns the sum.
func (c *caller) count(field *int, n int) int {
	c.limiter.mu.Lock()
	defer c.limiter.mu.Unlock()

	*field += n
	return *field
}

func (c *caller) Close() error {
	c.closed.Do(func() { c.count(&c.account.connections, -1) })
	return c.Conn.Close()
}

// control calls f with the socket, if it is an open Unix socket.
func (c *caller) control(f func(fd int)) {
	conn, ok := c.Conn.(*net.UnixConn)
	if !ok {
		return
	}

	raw, err := conn.SyscallConn()
	if err != nil {
		return
	}

	_ = raw.Control(func(fd uintptr) { f(int(fd)) })
}

// hasBacklog reports whether the lines that the caller has not read take up more than maxUnread bytes.
func (c *caller) hasBacklog() bool {
	var unread int
	c.control(func(fd int) { unread, _ = unix.IoctlGetInt(fd, unix.SIOCOUTQ) })
	return unread > maxUnread
}

// owner describes the caller. Without a program, it uses the process's name.
func (c *caller) owner(program string) Owner {
	if program == "" {
		name, _ := os.ReadFile(fmt.Sprintf("/proc/%d/comm", c.pid))
		program = control.OneLine(strings.TrimSpace(string(name)))
	}
	return Owner{User: c.account.name(), PID: c.pid, Program: program}
}

// limited refuses the requests of a user who is past a limit.
func limited(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := callerOf(r.Context())
		a := c.account

		// The limits may have changed since the account was created.
		limits := c.limiter.limits()
		a.rate.SetLimit(rate.Limit(limits.Rate))
		a.rate.SetBurst(limits.Rate)

		// A POST lasts for as long as the caller waits for the lock or holds it.
		locks := 0
		if r.Method == http.MethodPost {
			locks = c.count(&a.locks, 1)
			defer c.count(&a.locks, -1)
		}

		switch {
		case locks > limits.Locks:
			message := fmt.Sprintf("%s already holds or waits for %d locks: raise max_locks in drover.conf",
				a.name(), limits.Locks)
			refuse(w, http.StatusTooManyRequests, message)
		case !a.rate.Allow():
			message := fmt.Sprintf("%s sends more than %d requests a second: raise max_rate in drover.conf",
				a.name(), limits.Rate)
			refuse(w, http.StatusTooManyRequests, message)
		default:
			next.ServeHTTP(w, r)
		}
	})
}
