package monitor

import (
	"context"
	"errors"
	"log/slog"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	// storedEvents is how many events outlive the director.
	storedEvents = 1000
	// A power cut loses the events of up to eventsEvery, and the history of up to historyEvery.
	// Each series of the history adds historyEach to that, so that a large site writes no more to
	// its disk than a small one.
	eventsEvery  = 2 * sleep.Slow
	historyEvery = time.Minute
	historyEach  = 100 * time.Millisecond
)

// A past stores the history and the events, so that they outlive the director.
type past struct {
	eventsFile, historyFile string
	log                     *slog.Logger
	earlier                 func() []status.Event // reads the events of earlier runs, once
	restored                sync.Once

	// Only the goroutine of keep uses the remaining fields.
	savedSeq   uint64
	historyDue time.Time
	failing    bool
}

// KeepIn makes the monitor store its history and the director's events in a folder, and continue from them. Call it
// before Run.
func (m *Monitor) KeepIn(folder string, log *slog.Logger) {
	p := &past{
		eventsFile:  filepath.Join(folder, "events.json.gz"),
		historyFile: filepath.Join(folder, "history.json.gz"),
		log:         log,
	}

	p.earlier = sync.OnceValue(func() []status.Event {
		events, err := load[[]status.Event](p.eventsFile)
		if err != nil {
			log.Warn("starting without the earlier events", "error", err)
		}
		return events
	})

	m.past = p
}

func (m *Monitor) earlierEvents(context.Context, control.None) ([]status.Event, error) {
	if m.past == nil {
		return []status.Event{}, nil
	}
	return append([]status.Event{}, m.past.earlier()...), nil
}

// keep restores the history, and starts saving in the background, where a slow disk can't stall the
// stream. The returned function saves for the last time.
func (m *Monitor) keep(ctx context.Context) (stop func()) {
	p := m.past
	p.restored.Do(func() {
		stored, err := load[storedHistory](p.historyFile)
		if err != nil {
			p.log.Warn("starting without the last hour's history", "error", err)
		}
		m.history.restore(stored, time.Now())
		p.historyDue = time.Now().Add(historyEvery)
	})

	ctx, cancel := context.WithCancel(ctx)
	var saving sync.WaitGroup
	saving.Go(func() {
		for ctx.Err() == nil {
			select {
			case <-sleep.Tick(eventsEvery):
			case <-ctx.Done():
			}
			m.save(context.WithoutCancel(ctx), ctx.Err() != nil)
		}
	})

	return func() {
		cancel()
		saving.Wait()
	}
}

// save writes the events if there are new ones, and the history if it is due or this is the last call.
func (m *Monitor) save(ctx context.Context, last bool) {
	p := m.past
	err := m.saveEvents(ctx)
	if last || time.Now().After(p.historyDue) {
		stored := m.history.stored()
		p.historyDue = time.Now().Add(historyEvery + time.Duration(len(stored.Series))*historyEach)
		err = errors.Join(err, store(p.historyFile, stored))
	}
	if err != nil && !p.failing {
		p.failing = true
		p.log.Warn("a restart will lose the history and the events: check the disk", "error", err)
	}
}

func (m *Monitor) saveEvents(ctx context.Context) error {
	p := m.past
	events, err := m.director.Events(ctx, 0, false)
	if err != nil || len(events) == 0 || events[len(events)-1].Seq == p.savedSeq {
		return err
	}

	all := slices.Concat(p.earlier(), events)
	if err := store(p.eventsFile, all[max(0, len(all)-storedEvents):]); err != nil {
		return err
	}

	p.savedSeq = events[len(events)-1].Seq
	return nil
}
