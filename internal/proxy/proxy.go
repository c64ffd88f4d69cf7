// Package proxy is the process of the layer-7 proxy: its listeners, reloads, upgrades, control
// socket and verdict. Package forward handles the requests, and package upstream has the pools.
package proxy

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/proxy/certs"
	"github.com/drover-lvs/drover/internal/proxy/forward"
	"github.com/drover-lvs/drover/internal/proxy/front"
	"github.com/drover-lvs/drover/internal/proxy/model"
	"github.com/drover-lvs/drover/internal/proxy/slots"
	"github.com/drover-lvs/drover/internal/proxy/traffic"
	"github.com/drover-lvs/drover/internal/proxy/upstream"
	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// Options configure a Proxy.
type Options struct {
	Name    string // unique among the machine's proxies
	File    string // the configuration, for the status; empty if there is none
	Version string
	// Load reads the configuration, at the start and at each reload.
	Load       func() (*model.Config, error)
	Socket     string // the path of the control socket
	State      string // the folder for overrides, certificates and the audit
	Log        *slog.Logger
	Supervisor *daemon.Supervisor // nil: there is none

	Command      []string      // starts the process that an upgrade hands over to
	Predecessor  *Predecessor  // the process that this one takes over from, or nil
	DrainTimeout time.Duration // for requests and tunnels to end after an upgrade, or on a listener that a reload removes
	StopTimeout  time.Duration // for requests to end when the proxy stops
	// LimitMemory, if not nil, receives the memory in bytes that the configuration should need at most.
	LimitMemory func(bytes int64)
	Pacer       *Pacer // nil leaves the garbage collector alone

	helper *privsep.Process // nil unless Separate was called
	user   privsep.User
}

// ErrConfig marks the error of a configuration that can't be used, however often it is tried.
var ErrConfig = errors.New("the configuration is refused")

// A Proxy serves the sites of one configuration. Any goroutine may call its methods.
type Proxy struct {
	options   Options
	started   time.Time
	events    *daemon.EventLog
	pools     *upstream.Set
	follower  *discovery.Follower
	handler   *forward.Handler
	meter     *traffic.Meter
	accessLog traffic.Log
	clients   slots.Limiter
	uploads   front.UploadBudget
	access    control.Access
	certs     *certs.Manager
	control   *socket
	calls     sync.RWMutex  // each call of the API holds it for reading
	replaced  chan struct{} // closed when a successor serves
	// abandoned is closed when the successor has ended without a successor of its own.
	abandoned chan struct{}
	retiring  sync.WaitGroup     // fronts that accept no connections, and still have some
	hurry     context.Context    // ends when those must close their connections
	cut       context.CancelFunc // ends hurry
	lingering atomic.Int64       // closed connections whose sockets are still open

	// sorting ends when the connections whose site is not known yet must be closed.
	sorting    context.Context
	endSorting context.CancelFunc

	successors successors

	changing sync.Mutex // one reload, upgrade or override at a time; protects what follows
	sockets  map[string]*socket
	ended    bool

	mu    sync.Mutex // protects facts
	facts facts
}

// facts are what the status says of the process itself.
type facts struct {
	config    *model.Config
	listeners []ListenerStatus
	reload    status.Reloaded
	upgrade   failure
	state     failure // of reading the overrides
	helper    failure
}

// A failure is an error with its time. The zero value is none.
type failure struct {
	at     time.Time
	reason string
}

func (p *Proxy) update(change func(*facts)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.facts)
}

// Start loads the configuration, and serves it. The caller must call Run, unless there is an error.
func Start(o Options) (p *Proxy, err error) {
	if o.Supervisor == nil {
		o.Supervisor = &daemon.Supervisor{}
	}

	p = &Proxy{
		options:   o,
		started:   time.Now(),
		events:    daemon.NewEventLog(o.Log),
		access:    control.Access{Socket: o.Socket},
		sockets:   map[string]*socket{},
		replaced:  make(chan struct{}),
		abandoned: make(chan struct{}),
	}

	p.hurry, p.cut = context.WithCancel(context.Background())
	p.sorting, p.endSorting = context.WithCancel(p.hurry)

	var memory upstream.Memory
	if o.Predecessor != nil {
		memory = o.Predecessor.memory
		p.control = o.Predecessor.control
		p.sockets = o.Predecessor.sockets
	}

	p.follower = p.newFollower()
	p.pools = upstream.New(upstream.Options{Emit: p.emit, Found: p.follower.Found, Memory: memory})
	p.meter = traffic.NewMeter(p.started)
	p.handler = forward.New(forward.Options{Pools: p.pools, Log: o.Log, Observe: p.observe})

	p.certs = certs.New(certs.Options{
		Folder: filepath.Join(o.State, certificatesFolder),
		Log:    o.Log,
		Advise: AdviseOnAccess,
	})

	if err = p.start(); err != nil {
		p.handler.Close()
		p.accessLog.Set(nil)
		p.closeSockets(o.Predecessor == nil)
		o.Predecessor.Refuse(err)
		return nil, err
	}

	o.Predecessor.takeOver(o.Version)
	o.Supervisor.Ready()
	return p, nil
}

func (p *Proxy) start() (err error) {
	p.changing.Lock()
	defer p.changing.Unlock()

	c, err := p.options.Load()
	if err != nil {
		return refusal{AdviseOnAccess(err)}
	}

	if p.control == nil {
		if p.control, err = listenControl(p.options.Socket); err != nil {
			return err
		}
	}

	if err := p.options.dropRoot(); err != nil {
		return err
	}

	p.restoreOverrides()

	if p.options.Predecessor != nil && len(c.Access) == 0 { // the socket may have the ACL of an earlier file
		defer func() {
			if err == nil {
				removeACL(p.options.Socket)
			}
		}()
	}

	if err := p.apply(c); err != nil {
		return err
	}

	return p.serveControl()
}

func removeACL(socket string) { _ = unix.Removexattr(socket, "system.posix_acl_access") }

// A refusal is an error that matches ErrConfig, and keeps its own text.
type refusal struct{ error }

func (r refusal) Unwrap() []error { return []error{r.error, ErrConfig} }

// emit publishes an event, unless a successor does that.
func (p *Proxy) emit(e status.Event) {
	select {
	case <-p.replaced:
	default:
		p.events.Emit(e)
	}
}

// Run checks the servers until ctx ends or a successor has taken over. Then it lets the requests in progress end.
func (p *Proxy) Run(ctx context.Context) {
	checking, stopChecking := context.WithCancel(context.Background())
	var background sync.WaitGroup
	background.Go(func() { p.pools.Run(checking) })
	background.Go(func() { p.follower.Run(checking) })
	ordering, stopOrdering := context.WithCancel(ctx) // a proxy that stops answers no challenge
	background.Go(func() { p.certs.Run(ordering) })
	defer background.Wait()
	defer stopChecking()
	defer stopOrdering()

	p.watch(ctx)

	p.changing.Lock() // waits for an upgrade that is under way
	replaced := p.ended
	p.ended = true
	if !replaced {
		p.options.Supervisor.Stopping()
	}
	p.closeSockets(!replaced)
	p.changing.Unlock()
	p.certs.Finish(ctx, p.options.StopTimeout)
	p.finish(ctx, replaced)
}

// watch feeds the watchdog and emits the verdict's changes, until ctx ends or a successor has taken over.
func (p *Proxy) watch(ctx context.Context) {
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()

	var announced announcer
	for {
		select {
		case <-ctx.Done():
			return
		case <-p.replaced:
			return
		case <-ticker.C:
			s := p.Status() // a deadlock in the pools stops the feeding
			announced.update(s.problems, p.emit)
			p.forgetServers(s)
			p.options.Supervisor.Beat()
		}
	}
}

// finish waits for the connections of a proxy that accepts none. After an upgrade, that includes the tunnels.
func (p *Proxy) finish(ctx context.Context, replaced bool) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		p.retiring.Wait()

		// A tunnel may never end by itself, so a stop closes it.
		if !replaced {
			p.endSorting()
			p.handler.Close()
		}

		// Without this process, the kernel would drop its queued bytes as soon as a client sends one.
		p.waitForClients(p.hurry)
	}()

	timeout := p.options.StopTimeout
	if replaced {
		select {
		case <-done:
		case <-ctx.Done():
		case <-p.abandoned: // the supervisor learns of the successor's end only once its parent is gone
			timeout = min(timeout, time.Second)
		case <-time.After(p.options.DrainTimeout):
			p.cut()
		}
	}

	select {
	case <-done:
	case <-time.After(timeout):
	}

	p.cut()
	<-done
	p.handler.Close()
	p.accessLog.Set(nil)

	p.calls.Lock() // waits until the answer to "upgrade" is sent
	defer p.calls.Unlock()
}

// closeSockets stops accepting connections. The caller holds p.changing, or is the only user of p.
func (p *Proxy) closeSockets(unlink bool) {
	for address, s := range p.sockets {
		if unlink {
			unlinkSocket(address)
		}
		s.close()
		delete(p.sockets, address)
	}

	if p.control != nil {
		if unlink {
			_ = privsep.Remove(p.options.Socket) // the next start replaces a stale one
		}
		p.control.close()
	}
}
