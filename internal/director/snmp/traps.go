package snmp

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/agentx"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

const (
	maxQueue        = 4096
	maxWait         = 30 * time.Second // how long a trap waits for snmpd
	invalidInterval = time.Second      // between two traps for the same fault of an instance's adverts
)

// A pending is what has happened, and has yet to become traps: an event, or a faulty advert.
type pending struct {
	status.Event
	stopping bool
	fault    vrrp.Fault
	sender   netip.Addr
}

type invalidKey struct {
	instance string
	fault    vrrp.Fault
}

// sendsTraps is true until the first Set, because the vital parts start earlier. p.mu must be held.
func (p *Part) sendsTraps() bool { return p.config == nil || p.settings.Traps && p.settings.On() }

// enqueue adds to the queue, which drops its oldest entry when it is full. p.mu must be held.
func (p *Part) enqueue(e *pending) {
	if p.sendsTraps() {
		p.queue = append(p.queue[max(len(p.queue)+1-maxQueue, 0):], *e)
		p.signal()
	}
}

// Emit implements daemon.Listener.
func (p *Part) Emit(e status.Event) {
	p.mu.Lock()
	defer p.mu.Unlock()

	switch e.Kind {
	case status.KindVRRP, status.KindVRRPGroup, status.KindServer, status.KindVirtual:
		p.changes++

		next := pending{Event: e}
		select {
		case <-p.host.Stopping:
			next.stopping = true
		default:
		}

		p.enqueue(&next)
	}
}

// Restate implements daemon.Restater: rs_init_notifies applies to traps too.
func (p *Part) Restate(e status.Event) {
	e.Time = time.Now()
	if e.Kind == status.KindServer {
		p.Emit(e)
	}
}

// Invalid takes note of a faulty advert. It doesn't block.
func (p *Part) Invalid(instance string, fault vrrp.Fault, sender netip.Addr) {
	p.mu.Lock()
	defer p.mu.Unlock()

	key := (invalidKey{instance, fault})
	now := time.Now()
	if now.Sub(p.invalid[key]) >= invalidInterval {
		p.invalid[key] = now
		p.enqueue(&pending{Event: status.Event{Time: now, Instance: instance}, fault: fault, sender: sender})
	}
}

// sendTraps empties the queue. After an error, what snmpd has not confirmed goes back into it.
func (p *Part) sendTraps(ctx context.Context, session *agentx.Session) error {
	p.mu.Lock()
	queue := p.queue
	c := p.config
	s := p.settings

	p.queue = nil
	p.mu.Unlock()

	t := trapMaker{c, &s, sync.OnceValue(func() *routers { return p.readRouters(c) })}
	for i := range queue {
		if time.Since(queue[i].Time) > maxWait {
			continue
		}

		for _, trap := range t.traps(&queue[i]) {
			if err := session.Notify(ctx, &trap); err != nil && !agentx.Refused(err) {
				p.mu.Lock()
				defer p.mu.Unlock()

				p.queue = slices.Concat(queue[i:], p.queue)
				return err
			}
		}
	}

	return nil
}
