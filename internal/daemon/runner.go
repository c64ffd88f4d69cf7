package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"reflect"
	"runtime/debug"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// A part whose Run returns early is restarted after a pause, which doubles from shortestPause up to longestPause.
const (
	shortestPause = time.Second
	longestPause  = time.Minute
)

// A PartStatus is the status of one part in a snapshot.
type PartStatus = status.PartStatus

// A runner keeps one part running.
type runner struct {
	kind Kind
	part part
	emit func(Event)

	stop  func()        // cancels Run; nil while the part is off
	ended chan struct{} // closed when Run has returned for good

	mu       sync.Mutex // protects what follows
	settings any        // the settings in effect
	state    string
	err      string
	since    time.Time
	asking   chan struct{}      // closed when the pending call of Status returns; nil if there is none
	last     any                // the last result of Status
	panics   map[string]Failure // by the method that panicked
}

func newRunner(kind Kind, p part, emit func(Event)) *runner {
	return &runner{kind: kind, part: p, emit: emit, state: "off", panics: map[string]Failure{}}
}

func (r *runner) become(state string, err error) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.state = state
	r.err = ""
	r.since = time.Now()
	if err != nil {
		r.err = err.Error()
	}
}

func (r *runner) currentSettings() any {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.settings
}

func (r *runner) storeSettings(settings any) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.settings = settings
}

// set applies settings, and starts the part if it is off.
func (r *runner) set(ctx context.Context, settings any) {
	if r.stop != nil && reflect.DeepEqual(settings, r.currentSettings()) {
		return
	}

	r.storeSettings(settings)
	r.guard("Set", func() { r.part.set(settings) })

	if r.stop != nil {
		return
	}

	ctx, r.stop = context.WithCancel(ctx)
	r.ended = make(chan struct{})
	r.become("running", nil)

	go func() {
		defer close(r.ended)
		r.keepRunning(ctx)
	}()
}

// remove stops the part and has it undo what it set up.
func (r *runner) remove() error {
	if r.stop != nil {
		r.stop()
		<-r.ended
		r.stop = nil
		r.storeSettings(nil)
	}

	r.become("off", nil)
	if remover, ok := r.part.self().(Remover); ok {
		return remover.Remove()
	}

	return nil
}

func (r *runner) keepRunning(ctx context.Context) {
	for pause := shortestPause; ctx.Err() == nil; pause = min(2*pause, longestPause) {
		begin := time.Now()
		err := r.once(ctx)

		if ctx.Err() != nil {
			return
		}
		if time.Since(begin) > longestPause {
			pause = shortestPause
		}

		r.become("failed", err)
		r.emit(Event{
			State:   "FAILED",
			Level:   slog.LevelError,
			Message: fmt.Sprintf("%v; it is started again in %v", err, pause),
		})

		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return
		}

		r.become("running", nil)
	}
}

// once calls the part's Run method one time. It turns a panic into an error, so that the other parts keep running.
func (r *runner) once(ctx context.Context) (err error) {
	defer func() {
		if fault := recover(); fault != nil {
			err = fmt.Errorf("it panicked: %v\n%s", fault, debug.Stack())
		}
	}()

	if err := r.part.Run(ctx); err != nil {
		return err
	}

	return errors.New("it ended without being told to")
}

// statusTimeout is how long a part's Status may take.
const statusTimeout = 2 * time.Second

// status returns the part's status, including its failures.
func (r *runner) status() PartStatus {
	s := r.reported()
	r.markFailure(&s)
	return s
}

// reported calls the part's Status method, and returns the result together with the part's run
// state, such as "running". If the call exceeds statusTimeout, the state is "stuck" and the
// previous result is used.
func (r *runner) reported() PartStatus {
	r.mu.Lock()
	s := PartStatus{Name: r.kind.Name, State: r.state, Error: r.err, Since: r.since}

	if r.asking == nil && r.state != "off" {
		r.asking = make(chan struct{})
		go r.fetchStatus()
	}

	answered := r.asking // concurrent callers share one call
	r.mu.Unlock()

	if s.State == "off" {
		return s
	}

	select {
	case <-answered:
	case <-time.After(statusTimeout):
		s.State = "stuck"
	}

	r.mu.Lock()
	s.Status = r.last
	r.mu.Unlock()

	return s
}

func (r *runner) fetchStatus() {
	var answer any
	ok := r.guard("Status", func() { answer = r.part.Status() })

	r.mu.Lock()
	defer r.mu.Unlock()

	close(r.asking)
	r.asking = nil

	if ok {
		r.last = answer
	}
}
