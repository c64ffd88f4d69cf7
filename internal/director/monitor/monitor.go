// Package monitor is the part of a director that collects status and traffic figures, once for all API clients. It
// streams them as server-sent events, and keeps a history of the last hour.
package monitor

import (
	"context"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// A Director supplies the status and events that the monitor publishes.
type Director interface {
	Snapshot(context.Context) (*status.Snapshot, error)
	Events(ctx context.Context, after uint64, wait bool) ([]status.Event, error)
}

// Machines supplies the load of the real servers whose agents answer, and the traffic and events of the peer directors.
type Machines interface {
	Loads() []status.Load
	Activities() []status.Activity
}

// A Monitor collects status, traffic and events every second while an API client reads the stream.
// Otherwise it collects only every 10 s, for the last hour's history.
type Monitor struct {
	director Director
	services func() ([]lvs.ServiceState, error)
	machines Machines
	history  *history
	feed     *feed
	events   []status.Event // the most recent events; only Run uses them
	past     *past          // nil: nothing is stored
}

// New returns the part that collects traffic for the API's stream and for the last hour's history.
// The function services reads the services and their counters from the data path. The argument
// machines may be nil.
func New(director Director, services func() ([]lvs.ServiceState, error), machines Machines) *Monitor {
	return &Monitor{director: director, services: services, machines: machines, history: newHistory(), feed: newFeed()}
}

// Set does nothing: the monitor has no keywords.
func (m *Monitor) Set(*config.Config) {}

// Status returns nil: the monitor adds nothing to the snapshot.
func (m *Monitor) Status() any { return nil }

// Routes returns the API routes for the stream and the history.
func (m *Monitor) Routes() []control.Route {
	return []control.Route{
		control.Raw[StreamQuery, Message](control.Op{
			Pattern: "GET /v1/stream",
			Name:    "stream",
			Role:    control.Reader,
			Summary: "Follow status, traffic and events: a snapshot, then each second what has changed",
		}, eventStream, m.stream),
		control.Typed(control.Op{
			Pattern: "GET /v1/history",
			Name:    "getHistory",
			Role:    control.Reader,
			Summary: "Get the last hour of services, servers and machines, in steps of 10 s",
		}, m.history.query),
		control.Typed(control.Op{
			Pattern: "GET /v1/events/earlier",
			Name:    "listEarlierEvents",
			Role:    control.Reader,
			Summary: "List the last events from before the director started, oldest first",
		}, m.earlierEvents),
	}
}

// Run collects status, traffic and events for the stream and the history, until ctx ends.
func (m *Monitor) Run(ctx context.Context) error {
	if m.past != nil {
		defer m.keep(ctx)()
	}

	for {
		if err := m.collect(ctx); err != nil {
			return err
		}

		select {
		case <-sleep.Tick(sleep.SlowUnless(m.feed.watched(), time.Second)):
		case <-m.feed.wake:
		case <-ctx.Done():
			return nil
		}
	}
}

func (m *Monitor) collect(ctx context.Context) error {
	now := time.Now()
	due := m.history.due(now)
	watched := m.feed.watched()
	if !due && !watched {
		return nil
	}

	view := viewOf(m.services())
	if m.machines != nil {
		for _, other := range m.machines.Activities() {
			view.include(other)
		}
	}

	if due {
		var loads []status.Load
		if m.machines != nil {
			loads = m.machines.Loads()
		}
		m.history.record(now, view, loads)
	}

	if !watched {
		return nil
	}

	news, err := m.newEvents(ctx) // first, so that the status shows what they report
	if err != nil {
		return err
	}

	if view.Status, err = m.director.Snapshot(ctx); err != nil {
		return err
	}

	m.feed.publish(view, m.events, news)
	return nil
}

// recentEvents is how many past events a client of the stream gets with a full snapshot, such as its first message.
const recentEvents = 100

func (m *Monitor) newEvents(ctx context.Context) ([]status.Event, error) {
	var last uint64
	if n := len(m.events); n > 0 {
		last = m.events[n-1].Seq
	}

	news, err := m.director.Events(ctx, last, false)
	m.events = append(m.events, news...)
	m.events = m.events[max(0, len(m.events)-recentEvents):]

	return news, err
}
