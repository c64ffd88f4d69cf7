package filesync

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/net/remote"
)

// A sender sends a tree's changes to one peer, for the life of one connection. It works in rounds: each round sends all
// queued paths, so rounds grow with the load.
type sender struct {
	*link
	call     *call
	claim    replica.Claim // of this round
	ticket   int           // the last request for a pass that this round answers
	rounds   int
	resets   int // the peer's Status.Resets at the last round; a change forces a full pass
	compared time.Time
	pinged   time.Time
	retried  time.Time
	backoff  time.Duration // before failed names are tried again
}

func (s *sender) run(ctx context.Context) (err error) {
	if s.call, err = s.dial(ctx, true); err != nil {
		return err
	}
	defer s.call.Close()

	s.update(func() {
		if errors.Is(s.err, errNoKeys) || errors.Is(s.err, remote.ErrDenied) {
			// Setup has run since the error.
			s.lastErr = ""
			s.lastErrAt = time.Time{}
		}

		s.connected = true
		s.err = nil
	})

	for pause := shortestPause; ctx.Err() == nil; s.rounds++ {
		switch err := s.round(ctx); {
		case s.call.broken:
			return err
		case err != nil: // this server or the peer can't use its tree at the moment
			s.report(s.ticket, err)
			s.claim = replica.Claim{} // so the next round compares
			pause = min(2*pause, longestPause)
			wait(ctx, s.redial, pause)
		default:
			pause = shortestPause
			wait(ctx, s.wake, 2*replica.CanaryEvery)
		}
	}

	return ctx.Err()
}

func (s *sender) round(ctx context.Context) error {
	defer s.meter.Begin("", 0, "")

	var full, news bool
	var canary time.Time
	s.update(func() {
		s.ticket = s.asked
		full = s.asked > s.answered
		canary = s.canary
		news = s.canary.After(s.arrived)
		full = full || s.theirs.Resets != s.resets
		s.resets = s.theirs.Resets
	})

	claim := s.tree.claim()
	full = full || claim != s.claim || time.Since(s.compared) > s.tree.Rescan
	if full {
		s.claim = claim
		s.backoff = 0
		canary = time.Now()

		if err := s.compare(); err != nil {
			return err
		}

		s.compared = time.Now()
	}

	if err := s.deliver(ctx); err != nil {
		return err
	}

	failure := s.failure()
	canProve := (full || news) && failure == nil
	if full || canProve || time.Since(s.pinged) > replica.CanaryEvery {
		var arrived proof
		if canProve {
			arrived = s.prove(canary)
		}

		if err := s.ping(arrived); err != nil {
			return err
		}

		if canProve {
			s.update(func() {
				s.arrived = canary
				s.took = time.Since(canary)
			})
		}
	}

	s.report(s.ticket, failure)
	return nil
}

// compare fetches the peer's records and queues each path whose record differs from ours. If only the origin
// sends changes, it also makes the peer drop its records of the paths that we don't know. This is how a peer
// catches up, since no queue is stored.
func (s *sender) compare() error {
	if !s.tree.sends(s.claim) {
		return nil
	}

	s.meter.Begin("comparing", 0, "")

	theirs, err := s.call.list(opRecords)
	if err == nil && s.tree.Shared {
		err = s.tree.replica.CatchUp(s.call.expiry, theirs)
	}
	if err != nil {
		return err
	}

	ours, err := s.tree.replica.Records()
	if err != nil {
		return err
	}

	var differ, unknown []string
	for _, o := range ours {
		t := theirs[o.Path]
		versionDiffers := s.tree.Merge && o.Version != t.Version
		recordDiffers := s.tree.Shared && o.Record != t.Record
		if o.Entry != t.Entry || o.Link != t.Link || versionDiffers || recordDiffers {
			differ = append(differ, o.Path)
		}

		delete(theirs, o.Path)
	}

	for name, t := range theirs {
		if t.Kind != disk.Gone && !s.tree.Merge {
			unknown = append(unknown, name)
		}
	}

	if len(ours) == 1 && len(unknown) > 0 {
		return fmt.Errorf("%s is empty on the origin, so nothing is sent. To take the files of %s, run drover files move-origin %s %[2]s --force there",
			s.tree.Path, s.Name, s.tree.Name)
	}

	s.add(differ)
	_, err = s.call.roundTrip(request{Op: opForget, Claim: s.claim, Paths: unknown})
	return err
}

// requeue adds the failed paths to the queue once the backoff has passed. It reports whether the queue holds any path.
func (s *sender) requeue() bool {
	s.mu.Lock()
	defer s.mu.Unlock()

	if len(s.failed) == 0 {
		s.backoff = 0
	} else if time.Since(s.retried) >= s.backoff {
		s.retried = time.Now()
		s.backoff = min(2*s.backoff+shortestPause, 6*longestPause)
		for name := range s.failed {
			s.queue[name] = true
		}
	}

	return len(s.queue) > 0
}

// take empties the queue, and returns its paths.
func (s *sender) take() []string {
	s.mu.Lock()
	defer s.mu.Unlock()

	paths := slices.Collect(maps.Keys(s.queue))
	for _, name := range paths {
		delete(s.failed, name)
	}

	s.queue = map[string]bool{}
	s.sending = len(paths)
	s.takes++

	return paths
}

// ping sends the periodic probe (opCanary), which tells the peer how far its copy is synced. The
// reply lists the paths that the peer wants sent again, and ping queues them.
func (s *sender) ping(arrived proof) error {
	s.meter.Begin("", 0, "")
	view := s.status()
	r, err := s.call.roundTrip(request{Op: opCanary, Claim: s.claim, Link: &view, Proof: arrived})
	s.pinged = time.Now()
	s.update(func() {
		r.Paths = slices.DeleteFunc(r.Paths, func(name string) bool { return s.failed[name] != "" })
	})

	if len(r.Paths) > 0 {
		s.add(r.Paths)
	}

	return err
}

// failure returns an error that names one failed path and counts the rest, or nil if no path has failed.
func (l *link) failure() error {
	l.mu.Lock()
	defer l.mu.Unlock()

	var first string
	for name, reason := range l.failed {
		goesFirst := reason != waiting && (name < first || l.failed[first] == waiting)
		if first == "" || goesFirst {
			first = name
		}
	}

	if first == "" {
		return nil
	}

	f := replica.Failure{Path: disk.Text(first), Reason: l.failed[first]}
	if len(l.failed) > 1 {
		return fmt.Errorf("%w (and %d more)", f, len(l.failed)-1)
	}

	return f
}
