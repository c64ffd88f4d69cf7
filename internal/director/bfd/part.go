package bfd

import (
	"context"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon"
)

// Pools is the part that this package tells when a BFD session reaches or loses its neighbour. It
// applies that to the real servers whose BFD_CHECK follows the session.
type Pools interface {
	SetBFDState(session string, reached bool, why string, at time.Time)
}

// A Part runs the sessions of the configured bfd_instance blocks. It is a vital part of the director.
type Part struct {
	host      daemon.DirectorHost
	pools     Pools
	runner    *Runner
	changes   chan Change
	followers []func(session string, reached bool, why string)
}

// NewPart returns a part without sessions.
func NewPart(host daemon.DirectorHost, pools Pools) *Part {
	p := &Part{host: host, pools: pools, changes: make(chan Change, 1024)}
	p.runner = NewRunner(Options{
		Listen:   func(at netip.AddrPort) (Listener, error) { return Listen(context.Background(), at) },
		Dial:     Dial,
		OnChange: p.changed,
		Log:      func(name, text string) { host.Log.Warn("(" + name + ") " + text) },
	})

	return p
}

// Follow registers f to be called when a neighbour is reached or lost. Call it before Run; f must not block.
func (p *Part) Follow(f func(session string, reached bool, why string)) {
	p.followers = append(p.followers, f)
}

// Set applies a configuration. Sessions that it does not change stay up.
func (p *Part) Set(c *config.Config) { p.runner.Set(sessionsOf(c)) }

func sessionsOf(c *config.Config) []Session {
	var sessions []Session
	for i := range c.BFD {
		x := &c.BFD[i]
		sessions = append(sessions, Session{
			Name:      x.Name,
			Neighbour: x.Neighbour,
			Source:    x.Source,
			TTL:       x.TTL,
			MinTTL:    x.TTL - x.MaxHops,
			Multihop:  x.Multihop,
			Settings: Settings{
				MinTx:      x.MinTx,
				IdleTx:     x.IdleTx,
				MinRx:      x.MinRx,
				Multiplier: x.Multiplier,
				Passive:    x.Passive,
			},
		})
	}

	return sessions
}

// Run runs the sessions until ctx ends.
func (p *Part) Run(ctx context.Context) error {
	go func() {
		defer close(p.changes)
		p.runner.Run(ctx)
	}()

	for c := range p.changes {
		p.emit(&c)
		p.pools.SetBFDState(c.Name, c.Reached, c.Why.String(), c.At)
	}

	return nil
}

// changed queues a session change and notifies the followers. It must not wait for the log or the
// pools, because the runner that calls it may have a packet due.
func (p *Part) changed(c Change) {
	if c.To == Init { // neither reached nor lost yet
		return
	}

	if c.To != AdminDown { // a session that a reload ends has not failed
		select {
		case p.changes <- c:
		default:
			p.host.Log.Error("the director was too busy to report a change of a BFD session",
				"instance", c.Name, "state", c.To)
		}
	}

	for _, follow := range p.followers {
		follow(c.Name, c.Reached, c.Why.String())
	}
}
