package daemon

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// DirectorOptions configure a Director.
type DirectorOptions struct {
	// Load reads the configuration, at the start and at each reload. An error says why it can't be used.
	Load       func() (*config.Config, error)
	State      string // the state folder
	Log        *slog.Logger
	Supervisor *Supervisor // nil: there is none
}

// A Director runs the parts of a director. Any goroutine may call its methods; Config, Reload and Snapshot wait until
// Run has started the parts.
type Director struct {
	options  DirectorOptions
	parts    []DirectorPart // all
	vital    []DirectorPart
	runners  []*runner // for the parts that are not vital
	journal  *journal[status.Event]
	started  time.Time
	stopping chan struct{}
	stopped  chan struct{}

	emitting  sync.Mutex // log, journal and listeners get events in the same order
	reloading sync.Mutex // the file that was read last is the one in effect

	// The token in turn protects what follows, and keeps a snapshot from showing half a reload. Run
	// has it while the parts start and stop.
	turn     chan struct{}
	file     *config.Config
	config   *config.Config // file, with the found servers
	reloaded status.Reloaded
}

// NewDirector returns a director without parts.
func NewDirector(o DirectorOptions) *Director {
	if o.Supervisor == nil {
		o.Supervisor = &Supervisor{}
	}

	return &Director{
		options:  o,
		journal:  newJournal[status.Event](directorEvents),
		started:  time.Now(),
		stopping: make(chan struct{}),
		stopped:  make(chan struct{}),
		turn:     make(chan struct{}, 1),
	}
}

// Run loads the configuration and runs the parts until ctx ends. It returns the error of Load or of a vital part.
func (d *Director) Run(ctx context.Context) (err error) {
	file, err := d.options.Load()
	if err != nil {
		close(d.stopping)
		return err
	}

	d.adopt(file)
	ctx, end := context.WithCancel(ctx)
	defer end()

	var stops []func() error
	for _, p := range d.vital {
		stops = append(stops, startVital(ctx, p, end))
		p.Set(d.config)
	}

	for _, r := range d.runners {
		r.set(ctx, d.config)
	}

	d.turn <- struct{}{}
	d.options.Supervisor.Ready()

	d.beat(ctx)

	d.options.Supervisor.Stopping()
	close(d.stopping)
	<-d.turn

	for _, stop := range slices.Backward(stops) {
		err = errors.Join(err, stop())
	}

	close(d.stopped)
	for _, r := range d.runners { // last: a slow one must not delay a takeover
		<-r.ended
	}

	return err
}

// startVital runs a vital part in a goroutine until the returned function stop is called, even after ctx has ended. It
// calls the callback ended when the part's Run returns.
func startVital(ctx context.Context, p DirectorPart, ended func()) (stop func() error) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	result := make(chan error, 1)
	go func() {
		result <- p.Run(ctx)
		ended()
	}()

	return func() error {
		cancel()
		return <-result
	}
}

// beat feeds systemd's watchdog until ctx ends. It calls each vital part's Status first, so a part that hangs stops the
// feeding.
func (d *Director) beat(ctx context.Context) {
	for ctx.Err() == nil {
		if d.options.Supervisor.due() {
			for _, p := range d.vital {
				p.Status()
			}
			d.options.Supervisor.Beat()
		}

		select {
		case <-d.options.Supervisor.tick():
		case <-ctx.Done():
		}
	}
}

// inTurn calls f while holding d.turn, a channel used as a lock that serializes reloads and snapshots. It returns
// status.ErrEnded if the director is stopping, or ctx's error if ctx ends before the lock is free.
func (d *Director) inTurn(ctx context.Context, f func()) error {
	select {
	case <-d.turn:
	case <-d.stopping:
		return status.ErrEnded
	case <-ctx.Done():
		return ctx.Err()
	}

	defer func() { d.turn <- struct{}{} }()

	f()

	select {
	case <-d.stopping: // some parts may not have answered
		return status.ErrEnded
	default:
		return nil
	}
}
