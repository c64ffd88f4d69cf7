package proxy

import (
	"cmp"
	"context"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	defaultConnections = 20_000
	spareFiles         = 256      // for listeners, checks, logs and pages
	baseMemory         = 64 << 20 // bytes
	siteMemory         = 12 << 10 // bytes, with its share of garbage
	connectionMemory   = 40 << 10 // bytes, besides the request's header
)

// setLimits sets the limits on connections and memory.
func (p *Proxy) setLimits(c *model.Config) {
	connections := cmp.Or(c.MaxConnections, defaultConnections)
	var files unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_NOFILE, &files) == nil {
		// Each client may need a connection to a server too.
		if possible := max(int(min(files.Cur, 1<<30))-spareFiles, 32) / 2; possible < connections {
			if connections = possible; c.MaxConnections > 0 {
				p.options.Log.Warn("max_connections is lowered to fit the limit on open files: raise ulimit -n", "connections", possible)
			}
		}
	}
	p.clients.setLimit(connections)
	if p.options.Pacer != nil {
		p.options.Pacer.sites.Store(int64(len(c.Sites)))
	}
	if p.options.LimitMemory != nil {
		p.options.LimitMemory(baseMemory + int64(len(c.Sites))*siteMemory + c.CacheSize*3/2 + int64(connections)*int64(connectionMemory+c.MaxHeader))
	}
}

// A limiter bounds the number of open client connections. Further clients wait in the kernel's backlog.
type limiter struct {
	mu          sync.Mutex // protects what follows
	open, limit int
	waiting     int
	room        chan struct{} // closed when there may be room; nil if nothing waits
	lastFull    time.Time
}

// acquire counts a connection once there is room for it, or its listener is closed.
func (l *limiter) acquire(closed <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for exempt := false; l.open >= l.limit && !exempt; {
		if l.room == nil {
			l.room = make(chan struct{})
		}
		room := l.room
		l.waiting++
		l.mu.Unlock()
		select {
		case <-room:
		case <-closed:
			exempt = true
		}
		l.mu.Lock()
		l.waiting--
		l.lastFull = time.Now()
	}
	l.open++
}

func (l *limiter) release() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.open--
	l.wake()
}

func (l *limiter) setLimit(n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.limit = n
	l.wake()
}

// waitUntilEmpty waits until no connection is open, or ctx ends.
func (l *limiter) waitUntilEmpty(ctx context.Context) {
	for l.status(time.Now()).Open > 0 && sleep.For(ctx, 20*time.Millisecond) == nil {
	}
}

func (l *limiter) wake() {
	if l.room != nil {
		close(l.room)
		l.room = nil
	}
}

func (l *limiter) status(now time.Time) ConnectionStatus {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.waiting > 0 {
		l.lastFull = now
	}
	return ConnectionStatus{Open: l.open, Limit: l.limit, LastFull: l.lastFull}
}
