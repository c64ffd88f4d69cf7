package discovery

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"reflect"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/discoverconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// Options holds a Follower's dependencies. It calls Health, InUse and Changed without a lock, and only from Run.
type Options struct {
	Folder string // for the lists
	Log    *slog.Logger
	Emit   func(status.Event)
	// Open returns the registry of a source. If that is nil, the caller supplies the listings with Put.
	Open    func(*discoverconf.Source) Registry
	Health  func(name string) Health         // of the servers of one block, at this moment
	InUse   func(name string) (InUse, error) // likewise
	Changed func(context.Context)            // puts what Found returns into effect
}

// A Follower keeps the servers of the discover blocks of a director or a proxy. It stores each
// list, so a process starts with its servers while the registry is away. Any goroutine may call its
// methods.
type Follower struct {
	options Options
	wake    chan struct{} // a block is due

	mu     sync.Mutex // protects blocks, and all in them
	blocks []*block
}

// A block is the state of one discover block.
type block struct {
	settings *discoverconf.Discover
	stop     context.CancelFunc // ends the watch of its source; nil before Run has started that
	latest   Listing
	listing  Listing // latest, tidied
	judged   time.Time
	counted  time.Time // the connections of its leaving servers; only Run uses it
	due      bool      // list lacks a change of latest or settings
	list     List
	found    []config.Found // of list
	applied  []config.Found // what the pools have
	saved    []Server
	saveErr  error
	since    time.Time // when latest.Err or saveErr began
}

// NewFollower returns a Follower without blocks.
func NewFollower(o Options) *Follower { return &Follower{options: o, wake: make(chan struct{}, 1)} }

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

var (
	errNoAnswer = errors.New("the registry has not answered yet")
	errBroken   = errors.New("the source's settings have a mistake: run drover config check")
)

// Set replaces the blocks. One that keeps its name keeps its servers, and its watch too unless its
// source has changed. The caller puts what Found then returns into effect.
func (f *Follower) Set(settings []*discoverconf.Discover) {
	f.mu.Lock()
	defer f.mu.Unlock()

	var blocks []*block
	for _, d := range settings {
		b := cmp.Or(f.block(d.Name), &block{})
		blocks = append(blocks, b)

		if b.settings == d {
			continue
		}
		if b.settings == nil {
			f.load(b, d.Name)
		}

		if b.settings == nil || !reflect.DeepEqual(b.settings.Source, d.Source) {
			b.endWatch()
			b.latest = Failed(nil)
			if d.Source.Broken {
				b.latest.Err = errBroken
			} else if d.Source.Kind != "" {
				b.latest.Err = errNoAnswer
			}
		}

		b.settings = d
		b.due = true
		limits := LimitsOf(d)
		limits.checks = b.list.checks
		b.list.Servers = limits.admit(b.list.Servers, b.list.Servers)
		b.found = b.list.Found()
		b.applied = b.found
		b.dateError()
		signal(f.wake)
	}

	for _, b := range f.blocks {
		if !slices.Contains(blocks, b) {
			b.endWatch()
		}
	}

	f.blocks = blocks
}

func (f *Follower) block(name string) *block {
	if i := slices.IndexFunc(f.blocks, func(b *block) bool { return b.settings.Name == name }); i >= 0 {
		return f.blocks[i]
	}
	return nil
}

func (f *Follower) path(name string) string {
	return filepath.Join(f.options.Folder, "lists", name+".json")
}

func (f *Follower) load(b *block, name string) {
	var err error
	if b.saved, err = Load[[]Server](f.path(name)); err != nil {
		f.options.Log.Error("can't read the found servers, so they wait for the registry",
			"discover", name, "error", err)
	}

	b.list.Servers = b.saved
	b.list.chooseFallback(unchecked)
}

func (b *block) endWatch() {
	if b.stop != nil {
		b.stop()
	}
	b.stop = nil
}

func (b *block) dateError() {
	if b.latest.Err == nil && b.saveErr == nil {
		b.since = time.Time{}
	} else if b.since.IsZero() {
		b.since = time.Now()
	}
}

// Put passes a listing of the agents to the block of that name.
func (f *Follower) Put(name string, l Listing) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if b := f.block(name); b != nil && b.settings.Source.Kind == "" {
		f.put(b, l)
	}
}

func (f *Follower) put(b *block, l Listing) {
	if len(l.Servers) > MaxListed {
		l = Failed(fmt.Errorf("the registry lists %d servers: expected at most %d", len(l.Servers), MaxListed))
	}
	b.latest = l
	b.due = true
	signal(f.wake)
}

// Found returns the servers of each block, by its name. The caller must not modify them.
func (f *Follower) Found() map[string][]config.Found {
	f.mu.Lock()
	defer f.mu.Unlock()

	found := make(map[string][]config.Found, len(f.blocks))
	for _, b := range f.blocks {
		found[b.settings.Name] = b.found
	}

	return found
}
