// Package notify delivers a director's events to scripts, FIFOs, mail and web hooks. No receiver
// can block the director: each has its own queue, and events that don't fit are dropped with a log
// message.
package notify

import (
	"context"
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/time/rate"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// shutdownTimeout is how long a stopping director waits for scripts, mail and web hooks. A receiver
// that a reload removes gets as long.
const shutdownTimeout = 5 * time.Second

// A Notifier delivers events to the receivers in the current configuration.
type Notifier struct {
	log       *slog.Logger
	ctx       context.Context
	cancel    context.CancelFunc
	closing   chan struct{}
	receivers sync.WaitGroup
	running   sync.WaitGroup // all scripts, even if no queue waits for them any more
	overdue   chan struct{}  // semaphore that limits the scripts that run past orderTimeout
	routers   *keyedQueue    // scripts of virtual routers and sync groups
	servers   *keyedQueue    // scripts of virtual and real servers
	relay     *relay
	transport http.RoundTripper
	results   *prometheus.CounterVec

	scriptFailures, pipeFailures, sendFailures failures

	mu     sync.Mutex // protects what follows
	config *config.Config
	mail   *outbox // nil without a mail server or recipients
	hooks  map[config.Webhook]*outbox
	pipes  map[string]*pipe // by path
	closed bool
}

var _ daemon.Listener = (*Notifier)(nil)

// New returns a Notifier. It has no receivers until Set is called.
func New(log *slog.Logger) *Notifier {
	ctx, cancel := context.WithCancel(context.Background())
	n := &Notifier{
		log:       log,
		ctx:       ctx,
		cancel:    cancel,
		closing:   make(chan struct{}),
		overdue:   make(chan struct{}, maxOverdueScripts),
		routers:   newKeyedQueue("notify scripts of VRRP"),
		servers:   newKeyedQueue("notify scripts"),
		transport: http.DefaultTransport,
		results:   newResults(),
		config:    &config.Config{},
		hooks:     map[config.Webhook]*outbox{},
		pipes:     map[string]*pipe{},
	}

	n.relay = &relay{
		log:      log,
		failures: &n.sendFailures,
		lost:     func(events int) { n.countersOf("mail").lost.Add(float64(events)) },
	}

	return n
}

// Set applies a configuration. Receivers that remain in it keep their queued events.
func (n *Notifier) Set(c *config.Config) {
	n.mu.Lock()
	defer n.mu.Unlock()

	n.config = c
	n.scriptFailures.clear()
	n.pipeFailures.clear()
	n.sendFailures.clear()
	n.setMail()
	n.setHooks()
	n.setPipes()
}

// SetServers implements daemon.ServerSetter, so that a found server's smtp_alert counts.
func (n *Notifier) SetServers(c *config.Config) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.config = c
}

func (n *Notifier) setMail() {
	if g := &n.config.Global; g.SMTPHost != "" && len(g.NotificationEmail) > 0 {
		n.relay.settings.Store(g)
		if n.mail == nil {
			n.mail = n.openOutbox("mail", n.relay, mailLimiter(), true)
		}
	} else if n.mail != nil {
		n.mail.retire()
		n.mail = nil
	}
}

func (n *Notifier) setHooks() {
	wanted := map[config.Webhook]bool{}
	for _, hook := range n.config.Drover.Webhooks {
		hook.At = syntax.Position{}
		wanted[hook] = true

		if n.hooks[hook] != nil {
			continue
		}

		limiter := rate.NewLimiter(rate.Inf, 0) // a generic hook states its limit with status 429
		if isRobot(hook) {
			limiter = robotLimiter()
		}

		n.hooks[hook] = n.openOutbox(hook.Kind+" "+config.MaskURL(hook.URL), &webhook{hook, n.transport}, limiter, isRobot(hook))
	}

	for hook, o := range n.hooks {
		if !wanted[hook] {
			o.retire()
			delete(n.hooks, hook)
		}
	}
}

func (n *Notifier) openOutbox(name string, r receiver, limiter *rate.Limiter, batches bool) *outbox {
	ctx, cancel := context.WithCancel(n.ctx)
	o := &outbox{
		name:     name,
		receiver: r,
		limiter:  limiter,
		batches:  batches,
		log:      n.log,
		counters: n.countersOf(name),
		incoming: make(chan *notice, outboxLength),
		closing:  make(chan struct{}),
		cancel:   cancel,
		failures: &n.sendFailures,
	}

	n.receivers.Go(func() {
		defer n.sendFailures.record(name, nil)
		defer cancel()
		o.run(ctx)
	})

	return o
}

// Emit passes an event to all receivers, without waiting for them.
func (n *Notifier) Emit(e status.Event) {
	n.mu.Lock()
	defer n.mu.Unlock()

	if n.closed {
		return
	}

	n.runScripts(e)
	n.writePipes(e)
	n.sendMail(e)
	n.callHooks(e)
}

var _ daemon.Restater = (*Notifier)(nil)

// Restate writes an unchanged state to the FIFOs. A real server's also runs its script, as in keepalived.
func (n *Notifier) Restate(e status.Event) {
	n.mu.Lock()
	defer n.mu.Unlock()

	if n.closed {
		return
	}
	if e.Kind == status.KindServer {
		n.runScripts(e)
	}

	n.writePipes(e)
}

// Run waits until ctx ends, and then delivers the remaining events. The Notifier starts before the parts that emit
// events, and so stops after their final ones.
func (n *Notifier) Run(ctx context.Context) error {
	<-ctx.Done()
	n.Close(shutdownTimeout)
	return nil
}

// Close waits up to timeout for queued events to be delivered, and then stops all receivers.
func (n *Notifier) Close(timeout time.Duration) {
	n.mu.Lock()
	n.closed = true
	close(n.closing)

	if n.mail != nil {
		close(n.mail.closing)
	}

	for _, o := range n.hooks {
		close(o.closing)
	}

	n.closePipes()
	n.mu.Unlock()

	done := make(chan struct{})
	go func() {
		n.receivers.Wait()
		close(done)
	}()

	select {
	case <-done:
	case <-time.After(timeout):
		n.log.Warn("some notifications were not sent before the director stopped")
	}

	n.cancel()
	<-done
	n.running.Wait()
}
