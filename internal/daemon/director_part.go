package daemon

import (
	"context"
	"log/slog"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A DirectorPart is one job of a director. Its settings are the whole keepalived.conf, and it runs
// whether or not the file has keywords for it. Its status appears in the snapshot's list of parts,
// unless it is a status.Section.
//
// It may also be a Router, a prometheus.Collector, a Listener or a Summarizer.
type DirectorPart = Part[*config.Config]

// A Listener is a part that receives every event of the director, in order, through its Emit
// method, which must not block.
type Listener interface{ Emit(status.Event) }

// A Restater is a part that receives the events marked Restated, in order with the others. Restate must not block.
type Restater interface{ Restate(status.Event) }

// A Summarizer is a part that describes what the last reload changed: a message, and the numbers of virtual servers
// added and removed.
type Summarizer interface {
	Summary() (message string, added, removed int)
}

// A DirectorHost is what a part gets from the director that it runs in.
type DirectorHost struct {
	Log   *slog.Logger
	State string             // the folder of the director's state file
	Emit  func(status.Event) // see Director.Emit
	// Snapshot asks every part for its status. Never call it from Set or Status.
	Snapshot func(context.Context) (*status.Snapshot, error)
	Events   func(ctx context.Context, after uint64, wait bool) ([]status.Event, error)
	// Stopping is closed before the first vital part is stopped.
	Stopping <-chan struct{}
	// Stopped is closed when the last vital part has stopped, and has emitted its events.
	Stopped <-chan struct{}
}

// Host returns the DirectorHost to pass to the constructors of the director's parts.
func (d *Director) Host() DirectorHost {
	return DirectorHost{
		Log:      d.options.Log,
		State:    d.options.State,
		Emit:     d.Emit,
		Snapshot: d.Snapshot,
		Events:   d.Events,
		Stopping: d.stopping,
		Stopped:  d.stopped,
	}
}

// Add adds a part before Run, and returns it. If its Run fails or panics, it is started again. If
// another method panics, or Status hangs, the snapshot says so. None of this disturbs the other
// parts.
func Add[P DirectorPart](d *Director, name string, p P) P {
	emit := func(e Event) {
		d.Emit(status.Event{
			Kind:    status.KindPart,
			State:   e.State,
			Level:   e.Level,
			Part:    name,
			Message: "Part " + name + " has failed",
			Reason:  e.Message,
		})
	}

	d.runners = append(d.runners, newRunner(Kind{Name: name}, typed[*config.Config]{p}, emit))
	d.parts = append(d.parts, p)
	return p
}

// AddVital adds a part that the director must not run without, and returns it. If the part fails, the director ends, so
// that another takes over. If it hangs, the watchdog is not fed.
//
// Vital parts start one by one, before all others, and stop in reverse order. Their Run is called before Set, and Set
// returns when the configuration is in effect. Their status is a status.Section, or nil.
func AddVital[P DirectorPart](d *Director, p P) P {
	d.vital = append(d.vital, p)
	d.parts = append(d.parts, p)
	return p
}

// partsThatAre returns the parts that implement T.
func partsThatAre[T any](d *Director) (found []T) {
	for _, p := range d.parts {
		if t, ok := p.(T); ok {
			found = append(found, t)
		}
	}
	return found
}

// Routes returns the routes of all parts.
func (d *Director) Routes() (routes []control.Route) {
	for _, r := range partsThatAre[Router](d) {
		routes = append(routes, r.Routes()...)
	}
	return routes
}

// Collectors returns the parts that have metrics of their own.
func (d *Director) Collectors() []prometheus.Collector { return partsThatAre[prometheus.Collector](d) }
