// Package filesync keeps folders the same on several servers. Each agent watches its own copy
// (package replica), and keeps an SSH session to every other server. Over it, the agent offers what
// has changed, and rsync carries the content that the other side asks for. See
// docs/design/files.md.
package filesync

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/rsync"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/remote"
)

// reopenEvery is the interval between attempts to start a tree whose state could not be opened.
const reopenEvery = 5 * time.Second

type part struct {
	host   daemon.Host
	dialer remote.Dialer
	news   chan struct{} // signals that wanted has changed
	keys   sync.Mutex    // protects the key and known_hosts

	mu      sync.Mutex // protects what follows
	wanted  Config
	config  Config  // in force, with its Name filled in
	trees   []*tree // replaced, never changed
	stopped error   // why file sync is not running; nil while it runs
}

var errOff = errors.New("file sync is not running: drover.conf needs a valid block files (see drover agent status)")

func newPart(h daemon.Host) daemon.Part[Config] {
	return &part{host: h, news: make(chan struct{}, 1), stopped: errOff}
}

func (p *part) Set(c Config) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.wanted = c
	if p.stopped != nil {
		p.stopped = errors.New("file sync is starting: try again in a moment")
	}

	signal(p.news)
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default: // a signal is pending already
	}
}

// Run syncs the trees until ctx ends.
func (p *part) Run(ctx context.Context) (err error) {
	defer func() { p.stop(err) }()

	if err := rsync.Installed(); err != nil {
		return err
	}

	listener, err := listen(p.host.State)
	if err != nil {
		return err
	}
	defer listener.Close()

	if err := p.apply(ctx); err != nil {
		return err
	}

	go p.accept(listener)

	for err == nil {
		select {
		case <-ctx.Done():
			return nil
		case <-p.news:
		case <-time.After(reopenEvery):
		}

		err = p.apply(ctx)
	}

	return err
}

func (p *part) stop(why error) {
	if why == nil {
		why = errOff
	}

	p.mu.Lock()
	trees := p.trees
	p.trees = nil
	p.stopped = why
	p.mu.Unlock()

	for _, t := range trees {
		t.stop()
	}
}

// apply starts and stops trees to match the latest configuration. Trees whose settings are the same keep running.
func (p *part) apply(ctx context.Context) (err error) {
	p.mu.Lock()
	c := p.wanted
	old := p.trees
	last := p.config
	p.mu.Unlock()

	if c.Name == "" && slices.Equal(c.Servers, last.Servers) {
		c.Name = last.Name // also while the network is down
	}

	if c.Name, err = c.self(); err != nil {
		return err
	}

	plans := c.plans()
	trees := make([]*tree, len(plans))
	failed := map[string]bool{}
	for _, t := range old {
		i := slices.IndexFunc(plans, func(p plan) bool { return reflect.DeepEqual(p, t.plan) })
		if i >= 0 && t.broken == nil {
			trees[i] = t
		} else {
			t.stop()
			failed[t.Name] = t.broken != nil
		}
	}

	for i := range plans {
		if trees[i] == nil {
			trees[i] = startTree(ctx, p.host, &p.dialer, plans[i], failed[plans[i].Name])
		}
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	p.config = c
	p.trees = trees
	p.stopped = nil

	return nil
}

// running returns the active configuration and its trees. The error says why file sync is not running.
func (p *part) running() (Config, []*tree, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.config, p.trees, p.stopped
}

func (p *part) tree(name string) (*tree, error) {
	c, trees, err := p.running()
	if err != nil {
		return nil, err
	}

	var names []string
	for _, t := range trees {
		if t.Name == name {
			return t, t.broken
		}
		names = append(names, t.Name)
	}

	if names == nil {
		return nil, fmt.Errorf("%s is neither origin nor receiver of any tree", c.Name)
	}

	return nil, fmt.Errorf("%s has no tree %q: expected %s", c.Name, name, strings.Join(names, " or "))
}
