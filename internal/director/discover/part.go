// Package discover is the part of a director that adds the servers of registries to its pools.
package discover

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/discovery"
	"github.com/drover-lvs/drover/internal/discovery/sources"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// Options holds a Part's dependencies.
type Options struct {
	Folder string // for the lists
	// Open returns the registry of the cluster's agents, and a context that ends when it can't be
	// used any longer, or with ctx.
	Open func(ctx context.Context) (discovery.Registry, context.Context, error)
	// Refresh has the director call WithFound again, and use the result.
	Refresh func(context.Context) error
	Health  func(name string) discovery.Health
	InUse   func(name string) (discovery.InUse, error)
}

// A Part follows the source of each discover block. It opens the cluster only while a block has no other source.
type Part struct {
	options  Options
	follower *discovery.Follower

	mu       sync.Mutex // protects what follows
	config   *config.Config
	offers   []string           // the names of the blocks that follow the agents
	registry discovery.Registry // of the agents; nil while it is not open
	restart  context.CancelFunc // makes Run follow other offers
}

// New returns the part.
func New(host daemon.DirectorHost, o Options) *Part {
	return &Part{options: o, restart: func() {}, follower: discovery.NewFollower(discovery.Options{
		Folder:  o.Folder,
		Log:     host.Log,
		Emit:    host.Emit,
		Open:    sources.Open,
		Health:  o.Health,
		InUse:   o.InUse,
		Changed: func(ctx context.Context) { _ = o.Refresh(ctx) }, // it fails only when the director stops
	})}
}

// WithFound implements daemon.Finder.
func (p *Part) WithFound(file *config.Config) *config.Config {
	p.follower.Set(discoverconf.Of(file))
	all := file.WithFound(p.follower.Found())

	var offers []string
	for _, d := range discoverconf.Of(file) {
		if d.Source.Kind == "" {
			offers = append(offers, d.Name)
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if !slices.Equal(offers, p.offers) {
		p.restart()
	}

	p.offers = offers
	p.config = all
	return all
}

// Set does nothing: WithFound has seen the configuration.
func (*Part) Set(*config.Config) {}

// Run follows the sources until ctx ends.
func (p *Part) Run(ctx context.Context) error {
	var agents sync.WaitGroup
	defer agents.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	agents.Go(func() { p.followAgents(ctx) })
	p.follower.Run(ctx)
	return nil
}

// reopenAfter is the pause before the agents' registry is opened again.
const reopenAfter = time.Second

func (p *Part) followAgents(ctx context.Context) {
	for ctx.Err() == nil {
		current, stop := context.WithCancel(ctx)

		p.mu.Lock()
		offers := p.offers
		p.restart = stop
		p.mu.Unlock()

		if len(offers) == 0 {
			<-current.Done()
		} else {
			err := p.follow(current, offers)
			if current.Err() == nil {
				for _, name := range offers {
					p.follower.Put(name, discovery.Failed(err))
				}
				_ = sleep.For(current, reopenAfter)
			}
		}

		stop()
	}
}

var errClosed = errors.New("the registry has closed")

// follow passes the agents' listings on until ctx ends, or their registry does.
func (p *Part) follow(ctx context.Context, offers []string) error {
	registry, open, err := p.options.Open(ctx)
	if err != nil {
		return err
	}

	p.setRegistry(registry)
	defer p.setRegistry(nil)

	var watches sync.WaitGroup
	for _, name := range offers {
		watches.Go(func() {
			for listing := range registry.Watch(open, name) {
				p.follower.Put(name, listing)
			}
		})
	}

	watches.Wait()
	return errClosed
}

func (p *Part) setRegistry(r discovery.Registry) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.registry = r
}
