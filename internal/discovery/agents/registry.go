package agents

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/discovery"
)

// forgottenDocument has the servers that operators have forgotten, by forgottenKey. Each value is
// the last Offer.Run that is void.
const forgottenDocument = "forgotten-servers"

func forgottenKey(name, machineID string) string { return name + "/" + machineID }

// rosterEvery is how often a Registry looks for changes of the roster.
const rosterEvery = time.Second

// A Registry lists the machines that offer a name. It implements discovery.Registry and discovery.Forgetter.
type Registry struct {
	session *cluster.Session
	path    string

	mu      sync.Mutex // protects what follows
	known   known
	unsaved bool
}

// known is what a Registry keeps on disk.
type known struct {
	Offers    map[string]Offer  `json:"offers"` // by machine ID
	Forgotten map[string]uint64 `json:"forgotten"`
}

// New returns the registry of a director, which keeps its state in folder. If the state can't be
// read, it returns the error with a registry that starts empty.
func New(session *cluster.Session, folder string) (*Registry, error) {
	r := &Registry{session: session, path: filepath.Join(folder, "offers.json")}
	var err error
	r.known, err = discovery.Load[known](r.path)
	if r.known.Offers == nil {
		r.known.Offers = map[string]Offer{}
	}

	return r, err
}

// Watch implements discovery.Registry. Without the store it lists the offers on disk, and still follows the roster.
func (r *Registry) Watch(ctx context.Context, name string) iter.Seq[discovery.Listing] {
	return func(yield func(discovery.Listing) bool) {
		ctx, stop := context.WithCancel(ctx)
		defer stop()

		states := pump(ctx, r.session.Store().Watch(ctx, prefix))
		documents := pump(ctx, r.session.Follow(ctx, forgottenDocument))
		ticks := time.Tick(rosterEvery)
		var state store.State
		var machines []cluster.Machine

		select { // a new director must not list a forgotten server, or nothing, in its first moment
		case state = <-states:
		case <-ctx.Done():
			return
		}

		if doc, err := r.readForgotten(ctx, state); err == nil {
			r.takeForgotten(doc)
		}

		for changed := true; ; {
			latest := r.session.Roster().Machines
			if changed || !slices.EqualFunc(latest, machines, sameMachine) {
				machines = latest
				err := r.take(state.Values, machines)
				listing := r.list(name, machines)
				listing.Err = cmp.Or(state.Err, err)

				if !yield(listing) {
					return
				}
			}

			changed = true
			select {
			case state = <-states:
			case doc := <-documents:
				r.takeForgotten(doc)
			case <-ticks:
				changed = false
			case <-ctx.Done():
				return
			}
		}
	}
}

func (r *Registry) readForgotten(ctx context.Context, state store.State) (cluster.Document, error) {
	if state.Err != nil {
		return cluster.Document{}, state.Err
	}
	return r.session.Read(ctx, forgottenDocument)
}

func pump[T any](ctx context.Context, values iter.Seq[T]) <-chan T {
	c := make(chan T)
	go func() {
		for v := range values {
			select {
			case c <- v:
			case <-ctx.Done():
				return
			}
		}
	}()

	return c
}

func sameMachine(a, b cluster.Machine) bool {
	return a.ID == b.ID && a.Name == b.Name && a.Address == b.Address && MayOffer(a) == MayOffer(b)
}

// take keeps the valid offers that are newer than those it has, and drops the offers of former members.
func (r *Registry) take(values []store.Value, machines []cluster.Machine) error {
	members := map[string]bool{}
	for _, m := range machines {
		members[Key(m.ID)] = true
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	for _, v := range values {
		if !members[v.Key] {
			continue
		}

		if m, o, err := verify(r.session, v); err == nil && o.Serial > r.known.Offers[m.ID].Serial {
			r.known.Offers[m.ID] = o
			r.unsaved = true
		}
	}

	maps.DeleteFunc(r.known.Offers, func(id string, _ Offer) bool { return !members[Key(id)] })
	if !r.unsaved {
		return nil
	}

	if err := discovery.Save(r.path, r.known); err != nil {
		return fmt.Errorf("save the offers: %w", err)
	}

	r.unsaved = false
	return nil
}

func (r *Registry) takeForgotten(doc cluster.Document) {
	var forgotten map[string]uint64
	if json.Unmarshal(doc.Data, &forgotten) != nil { // there is no such document yet
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	if !maps.Equal(forgotten, r.known.Forgotten) {
		r.known.Forgotten = forgotten
		r.unsaved = true
	}
}

func (r *Registry) list(name string, machines []cluster.Machine) (l discovery.Listing) {
	r.mu.Lock()
	defer r.mu.Unlock()

	now := time.Now()
	withdrawn := map[string]discovery.Server{}
	for _, m := range machines {
		o := r.known.Offers[m.ID]
		run, forgotten := r.known.Forgotten[forgottenKey(name, m.ID)]
		if forgotten && o.Run <= run || !MayOffer(m) {
			continue
		}

		s := discovery.Server{Address: m.Address.Addr(), ID: m.ID, By: m.Name}
		since, offered := o.Names[name]
		if !offered {
			withdrawn[m.ID] = s
			continue
		}

		s.Since = notAfter(since, now)
		s.Seen = notAfter(o.At, now)
		s.Away = o.Away
		l.Servers = append(l.Servers, s)
	}

	l.Removed = func(s discovery.Server) bool { return withdrawn[s.ID].Address != s.Address }
	return l
}

func notAfter(t, limit time.Time) time.Time {
	if t.After(limit) {
		return limit
	}
	return t
}

// Forget implements discovery.Forgetter. The machine can offer the name again once its agent has restarted.
func (r *Registry) Forget(ctx context.Context, name string, s discovery.Server) error {
	r.mu.Lock()
	run := r.known.Offers[s.ID].Run
	r.mu.Unlock()

	for {
		previous, err := r.session.Read(ctx, forgottenDocument)
		if err != nil {
			return err
		}

		forgotten := map[string]uint64{}
		if len(previous.Data) > 0 {
			if err := json.Unmarshal(previous.Data, &forgotten); err != nil {
				return fmt.Errorf("read the forgotten servers: %w", err)
			}
		}

		forgotten[forgottenKey(name, s.ID)] = run

		data, _ := json.Marshal(forgotten) // texts and numbers
		_, err = r.session.Write(ctx, forgottenDocument, data, previous)
		if !errors.Is(err, store.ErrChanged) {
			return err
		}
	}
}
