package daemon

import (
	"context"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// directorEvents is how many events a director keeps.
const directorEvents = 4096

// Snapshot asks every part for its status.
func (d *Director) Snapshot(ctx context.Context) (*status.Snapshot, error) {
	s := &status.Snapshot{Started: d.started}
	err := d.inTurn(ctx, func() {
		s.Config = d.config.File
		s.Router = d.config.Global.RouterID
		s.Reload = d.reloaded
		s.KeyFiles = d.config.KeyFiles()

		for _, p := range d.vital {
			if fill, ok := p.Status().(status.Section); ok {
				fill(s)
			}
		}

		s.At = time.Now()
	})
	if err != nil {
		return nil, err
	}

	for _, r := range d.runners {
		part := r.reported()
		if fill, ok := part.Status.(status.Section); ok {
			part.Status = nil
			r.guard("Section", func() { fill(s) })
		}

		r.markFailure(&part)
		s.Parts = append(s.Parts, part)
	}

	if s.Verdict.Level == "" {
		s.Verdict = missingVerdict(s.Parts)
	}

	return s, nil
}

// missingVerdict returns a warning to show when the part that computes the verdict has failed. An empty verdict would
// look as if nothing were wrong.
func missingVerdict(parts []PartStatus) status.Verdict {
	for _, p := range slices.Backward(parts) {
		if p.State == "failed" {
			sentence := "There is no verdict, because the part " + p.Name + ` has failed; see "drover logs".`
			return status.Verdict{Level: status.Warning, Sentence: sentence, Problems: []status.Problem{}}
		}
	}

	return status.Verdict{}
}

// Emit logs an event, stores it, and passes it to the listeners.
func (d *Director) Emit(e status.Event) {
	d.emitting.Lock()
	defer d.emitting.Unlock()

	if e.Restated {
		for _, r := range partsThatAre[Restater](d) {
			r.Restate(e)
		}
		return
	}

	logEvent(d.options.Log, &e)
	e.Time = time.Now()

	d.journal.add(func(seq uint64) status.Event {
		e.Seq = seq

		stored := e
		stored.Origin = status.Origin{} // it would keep the whole configuration alive after a reload

		return stored
	})

	for _, l := range partsThatAre[Listener](d) {
		l.Emit(e)
	}
}

// Events returns the events after the one numbered seq. With wait, it blocks until there is one or
// ctx ends; the error is status.ErrEnded if the director has stopped meanwhile.
func (d *Director) Events(ctx context.Context, seq uint64, wait bool) ([]status.Event, error) {
	events := d.journal.read(ctx, seq, wait)
	select {
	case <-d.stopping:
		if wait && len(events) == 0 {
			return nil, status.ErrEnded
		}
	default:
	}

	return events, nil
}
