package bgp

import (
	"context"
	"maps"
	"net/netip"
	"os"
	"reflect"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/sys/privsep"
)

// The worker and the director may hang for the hold time, within these bounds. Then the session ends.
const shortestTimeout, longestTimeout = 3 * time.Second, 30 * time.Second

const (
	announce     privsep.Method[map[netip.Addr]Attributes, privsep.None] = "announce"
	nextState    privsep.Method[privsep.None, State]                     = "next state" // waits for a change
	closeSession privsep.Method[bool, privsep.None]                      = "close"
)

// Worker is the process that runs one Session without privileges.
var Worker = privsep.Worker[Settings]{Name: "drover-bgp", SetUp: serve}

func serve(settings Settings, h privsep.Handlers) error {
	changed := make(chan struct{}, 1)
	s, err := Open(settings, func() {
		select {
		case changed <- struct{}{}:
		default:
		}
	})

	announce.Handle(h, func(_ context.Context, routes map[netip.Addr]Attributes, _ []*os.File) (privsep.None, error) {
		return privsep.None{}, s.Announce(routes)
	})
	nextState.Handle(h, func(ctx context.Context, _ privsep.None, _ []*os.File) (State, error) {
		select {
		case <-changed:
		case <-ctx.Done():
		}
		return s.State(), nil
	})

	closeSession.Handle(h, func(_ context.Context, restarting bool, _ []*os.File) (privsep.None, error) {
		s.Close(restarting)
		return privsep.None{}, nil
	})

	return err
}

// A WorkerSession is a Session in a Worker. Once that has ended, the session is down, and Announce fails.
type WorkerSession struct {
	process *privsep.Process
	timeout time.Duration
	state   atomic.Pointer[State]
	routes  map[netip.Addr]Attributes
	synced  bool // the worker has routes
}

// OpenInWorker is Open in a new Worker.
func OpenInWorker(settings Settings, changed func()) (s *WorkerSession, err error) {
	s = &WorkerSession{timeout: min(max(settings.HoldTime, shortestTimeout), longestTimeout)}
	if s.process, err = Worker.Start(settings, s.timeout); err != nil {
		return nil, err
	}

	s.state.Store(&State{})
	go s.follow(changed)
	return s, nil
}

func (s *WorkerSession) follow(changed func()) {
	for {
		state, err := nextState.Call(context.Background(), s.process, privsep.None{})
		if err != nil {
			state = State{Reason: err.Error()}
		}

		s.state.Store(&state)
		changed()
		if err != nil {
			s.process.Close()
			return
		}
	}
}

// State is Session.State.
func (s *WorkerSession) State() State { return *s.state.Load() }

// Announce is Session.Announce.
func (s *WorkerSession) Announce(routes map[netip.Addr]Attributes) error {
	if s.synced && reflect.DeepEqual(routes, s.routes) {
		return s.process.Err()
	}

	ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
	defer cancel()

	_, err := announce.Call(ctx, s.process, routes)
	s.routes = maps.Clone(routes)
	s.synced = err == nil

	return err
}

// Close is Session.Close, and ends the worker.
func (s *WorkerSession) Close(restarting bool) {
	ctx, cancel := context.WithTimeout(context.Background(), s.timeout)
	defer cancel()

	_, _ = closeSession.Call(ctx, s.process, restarting) // the worker's end closes the connection too
	s.process.Close()
}
