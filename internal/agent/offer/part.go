// Package offer is the agent's part that offers this machine to the directors' discover blocks.
package offer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/agents"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	confirmEvery = time.Hour // well within status.ForgottenAfter
	retryAfter   = 2 * time.Second
)

// Status says what this machine offers.
type Status struct {
	Names []string `json:"names"`
	Away  bool     `json:"away,omitempty"`
	Error string   `json:"error,omitempty"` // why the directors may not know
}

var (
	errNoCluster = errors.New("this machine is in no cluster: run drover cluster join")
	errNoServer  = errors.New("this machine has neither the role server nor proxy in its cluster")
)

type part struct {
	host  daemon.Host
	open  func() (*cluster.Session, error) // may return cluster.ErrNotMember
	every time.Duration                    // between confirmations

	publishing sync.Mutex // keeps offers in order, and protects run
	run        uint64

	mu      sync.Mutex // protects what follows
	status  Status
	leftOut []string           // wrong names
	wake    context.CancelFunc // makes Run publish again
}

func newPart(h daemon.Host, open func() (*cluster.Session, error)) *part {
	return &part{host: h, open: open, every: confirmEvery, wake: func() {}}
}

func (p *part) update(change func()) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change()
}

func (p *part) Set(s settings) {
	p.update(func() {
		p.status.Names = s.names
		p.leftOut = s.leftOut
		p.wake()
	})
}

// Status returns a Status.
func (p *part) Status() any {
	p.mu.Lock()
	defer p.mu.Unlock()

	s := p.status
	if s.Error == "" && len(p.leftOut) > 0 {
		s.Error = fmt.Sprintf("%q is left out: %s", strings.Join(p.leftOut, " "), expectedName)
	}

	return s
}

// Run keeps the offer in the store until ctx ends. The offer stays when the agent stops.
func (p *part) Run(ctx context.Context) error {
	for ctx.Err() == nil {
		session, err := p.open()
		if err == nil {
			p.keep(ctx, session)
			session.Close()
		} else if errors.Is(err, cluster.ErrNotMember) {
			p.report(errNoCluster)
		} else {
			return err
		}

		_ = sleep.For(ctx, retryAfter)
	}

	return nil
}

// keep publishes the offer when it changes, when the store has lost it, and every confirmEvery.
func (p *part) keep(ctx context.Context, session *cluster.Session) {
	ctx, stop := context.WithCancel(ctx)
	defer stop()

	go func() {
		select {
		case <-session.Done():
			stop()
		case <-ctx.Done():
		}
	}()

	for ctx.Err() == nil {
		current, wake := context.WithTimeout(ctx, p.every)
		p.update(func() { p.wake = wake })

		version, err := p.publish(ctx, session)
		p.report(err)
		if err == nil {
			_ = session.Store().Await(current, agents.Key(session.Self().ID), version)
		}

		_ = sleep.For(current, retryAfter) // so a store that keeps dropping the offer costs little
		wake()
	}
}

func (p *part) report(err error) {
	p.update(func() {
		p.status.Error = ""
		if err != nil {
			p.status.Error = err.Error()
		}
	})
}

// publish writes the current offer with a new serial. The serial reaches the disk first, so it grows even if the clock
// goes back.
func (p *part) publish(ctx context.Context, session *cluster.Session) (store.Version, error) {
	if !agents.MayOffer(session.Self()) {
		return 0, errNoServer
	}

	p.publishing.Lock()
	defer p.publishing.Unlock()

	path := filepath.Join(p.host.State, "offer.json")
	now := time.Now()

	last, err := discovery.Load[agents.Offer](path)
	if err != nil {
		p.host.Log.Warn("can't read the last offer, so the clock numbers the next", "error", err)
	}

	o := agents.Offer{
		Serial: max(last.Serial+1, uint64(max(now.UnixMilli(), 0))),
		Names:  map[string]time.Time{},
		At:     now,
	}

	p.update(func() {
		for _, name := range p.status.Names {
			o.Names[name] = last.Names[name]
			if o.Names[name].IsZero() {
				o.Names[name] = now
			}
		}

		o.Away = p.status.Away
	})

	if p.run == 0 || len(o.Names) > 0 && !maps.EqualFunc(o.Names, last.Names, time.Time.Equal) {
		p.run = o.Serial
	}

	o.Run = p.run
	if err := discovery.Save(path, o); err != nil { // a full disk must not keep the offer from the directors
		p.host.Log.Warn("can't save the offer", "error", err)
	}

	return agents.Publish(ctx, session, o)
}

// publishNow publishes the offer, whether or not Run is running. A machine that can't offer
// anything has nothing to say.
func (p *part) publishNow(ctx context.Context) error {
	session, err := p.open()
	if errors.Is(err, cluster.ErrNotMember) {
		return nil
	} else if err != nil {
		return err
	}
	defer session.Close()

	_, err = p.publish(ctx, session)
	if errors.Is(err, errNoServer) {
		return nil
	}

	return err
}
