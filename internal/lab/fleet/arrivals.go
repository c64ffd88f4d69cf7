package fleet

import (
	"bufio"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/netip"
	"os"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

// Arrivals opens new connections at a steady rate. Each makes two requests, so that a change of routes finds some of
// them young: open, and perhaps not synced yet.
type Arrivals struct {
	stop    chan struct{}
	running sync.WaitGroup

	mu    sync.Mutex // protects count
	count Count
}

// A Count says how the connections of Arrivals have ended.
type Count struct {
	Served map[string]int // by server
	Broken map[string]int // by error
}

const (
	requestPause = 100 * time.Millisecond
	visitTimeout = 20 * time.Second
	maxArrivals  = 2000                   // open at once; bounds the load while nothing answers
	maxBacklog   = 100 * time.Millisecond // a machine that is further behind lowers the rate
)

// Arrive opens perSecond connections to the services, in turn, until End.
func (f *Fleet) Arrive(perSecond int, services ...netip.AddrPort) *Arrivals {
	a := &Arrivals{stop: make(chan struct{}), count: Count{Served: map[string]int{}, Broken: map[string]int{}}}
	a.running.Go(func() {
		err := f.Do(lab.Client, func() error {
			interval := time.Second / time.Duration(perSecond)
			a.run(interval, services)
			return nil
		})
		if err != nil {
			a.record("", err)
		}
	})

	return a
}

// run opens the connections in the thread's network namespace.
func (a *Arrivals) run(interval time.Duration, services []netip.AddrPort) {
	room := make(chan struct{}, maxArrivals)
	for i, due := 0, time.Now(); ; i, due = i+1, due.Add(interval) {
		if earliest := time.Now().Add(-maxBacklog); due.Before(earliest) {
			due = earliest
		}

		select {
		case <-a.stop:
			return
		case <-time.After(time.Until(due)):
		}

		conn, err := connect(services[i%len(services)])
		if err != nil {
			a.record("", err)
			continue
		}

		room <- struct{}{}
		a.running.Go(func() {
			a.record(visit(conn))
			<-room
		})
	}
}

// connect starts a TCP handshake and returns at once; the first write waits for the handshake to finish.
// net.Dial would block the one thread that opens all connections.
func connect(at netip.AddrPort) (*os.File, error) {
	family := unix.AF_INET6
	to := unix.Sockaddr(&unix.SockaddrInet6{Addr: at.Addr().As16(), Port: int(at.Port())})
	if at.Addr().Is4() {
		family = unix.AF_INET
		to = &unix.SockaddrInet4{Addr: at.Addr().As4(), Port: int(at.Port())}
	}

	fd, err := unix.Socket(family, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}

	if err := unix.Connect(fd, to); err != nil && !errors.Is(err, unix.EINPROGRESS) {
		return nil, errors.Join(err, unix.Close(fd))
	}

	return os.NewFile(uintptr(fd), at.String()), nil
}

func visit(conn *os.File) (server string, err error) {
	defer conn.Close()

	if err := conn.SetDeadline(time.Now().Add(visitTimeout)); err != nil {
		return "", err
	}

	reader := bufio.NewReader(conn)
	for _, pause := range []time.Duration{0, requestPause} {
		time.Sleep(pause)
		if _, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: lab\r\n\r\n"); err != nil {
			return "", err
		}

		response, err := http.ReadResponse(reader, nil)
		if err != nil {
			return "", err
		}

		if err := response.Body.Close(); err != nil { // reads the rest
			return "", err
		}

		server = response.Header.Get(lab.ServerHeader)
	}

	return server, nil
}

func (a *Arrivals) record(server string, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if err != nil {
		a.count.Broken[err.Error()]++
	} else {
		a.count.Served[server]++
	}
}

// Count returns the connections that have ended so far.
func (a *Arrivals) Count() Count {
	a.mu.Lock()
	defer a.mu.Unlock()
	return Count{Served: maps.Clone(a.count.Served), Broken: maps.Clone(a.count.Broken)}
}

// End opens no more connections, waits for the open ones, and returns the count of all. Call it once.
func (a *Arrivals) End() Count {
	close(a.stop)
	a.running.Wait()
	return a.Count()
}

// Totals returns how many connections were served, and how many broke.
func (c Count) Totals() (served, broken int) {
	for _, n := range c.Served {
		served += n
	}

	for _, n := range c.Broken {
		broken += n
	}

	return served, broken
}
