// Package certs has the proxy's TLS certificates. It reads them from files or orders them by ACME
// (RFC 8555), renews them, and shares them with the other nodes behind a VIP. See
// docs/design/proxy.md.
package certs

import (
	"cmp"
	"context"
	"crypto/rand"
	"crypto/x509"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"
)

// mostOrders is how many names are ordered at once.
const mostOrders = 4

// Options configure a Manager. The zero value is enough for Prepare.
type Options struct {
	Folder string // for automatic certificates and their account; created when it is needed
	Log    *slog.Logger
	Advise func(error) error // adds a remedy to an error about a file
}

// A Manager has the certificates of one process. Any goroutine may call its methods.
type Manager struct {
	options Options
	id      string // identifies this process among its peers
	store   store
	config  atomic.Pointer[Config]
	wake    chan struct{}
	orders  sync.WaitGroup
	order   func(ctx context.Context, c *Config, a *auto) (pem string, err error)               // tests replace it
	window  func(context.Context, *authority, *x509.Certificate) (window, time.Duration, error) // and this
	polling atomic.Bool

	mu       sync.Mutex // protects what follows
	running  int        // orders
	finished bool       // no order may begin
}

// New returns a Manager without certificates.
func New(o Options) *Manager {
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	if o.Advise == nil {
		o.Advise = func(err error) error { return err }
	}

	m := &Manager{options: o, id: rand.Text(), store: store(o.Folder), wake: make(chan struct{}, 1)}
	m.order = m.orderByACME
	m.window = fetchWindow
	m.config.Store(&Config{})

	return m
}

// Set puts a prepared configuration into effect. Names whose orders have failed are tried again sooner.
func (m *Manager) Set(c *Config) {
	old := m.config.Swap(c)
	for _, a := range c.autos {
		if old.autoNamed[a.name] != nil {
			a.hurry(time.Now())
		}
	}

	for _, p := range old.peers {
		if !slices.Contains(c.peers, p) {
			p.client.Close()
		}
	}

	m.nudge()
}

func (m *Manager) nudge() {
	select {
	case m.wake <- struct{}{}:
	default:
	}
}

// Run follows the files, orders and renews certificates, and syncs with the peers, until ctx ends.
func (m *Manager) Run(ctx context.Context) {
	var background sync.WaitGroup
	background.Go(func() { m.watchFiles(ctx) })
	ticker := time.NewTicker(time.Second)
	defer ticker.Stop()

	for ctx.Err() == nil {
		c := m.config.Load()
		for _, p := range c.peers {
			if p.beginSync(time.Now()) {
				background.Go(func() { m.sync(ctx, c, p) })
			}
		}

		if len(c.autos) > 0 && !m.polling.Swap(true) {
			background.Go(func() {
				defer m.polling.Store(false)
				m.pollRenewals(ctx, c)
			})
		}

		m.beginOrders(ctx, c)
		select {
		case <-ctx.Done():
		case <-ticker.C:
		case <-m.wake:
		}
	}

	background.Wait()
	m.orders.Wait()

	for _, p := range m.config.Load().peers {
		p.client.Close()
	}
}

func (m *Manager) beginOrders(ctx context.Context, c *Config) {
	m.mu.Lock()
	defer m.mu.Unlock()

	for _, a := range c.autos {
		if m.finished || m.running == mostOrders {
			return
		}
		if !a.begin(c.authority.directory, time.Now()) {
			continue
		}

		m.running++
		m.orders.Go(func() {
			m.renew(ctx, c, a)
			a.end(time.Now())
			m.mu.Lock()
			defer m.mu.Unlock()
			m.running--
			m.nudge()
		})
	}
}

// Finish begins no more orders, and waits for those under way, at most for timeout. A process calls
// it once its successor serves: the successor answers their challenges, and finds the certificates
// in the store.
func (m *Manager) Finish(ctx context.Context, timeout time.Duration) {
	m.mu.Lock()
	m.finished = true
	m.mu.Unlock()

	ctx, done := context.WithTimeout(ctx, timeout)
	defer done()

	go func() {
		m.orders.Wait()
		done()
	}()

	<-ctx.Done()
}
