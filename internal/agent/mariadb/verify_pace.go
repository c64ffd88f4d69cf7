package mariadb

import (
	"context"
	"math"
	"time"

	"github.com/drover-lvs/drover/internal/sys/sleep"
)

const (
	allowedLoss = 0.06 // the share of the applications' commits that a comparison may cost
	minRest     = 0.25 // of the time at work, to see how fast the applications are without the comparison
	maxRest     = 30 * time.Second
	minWork     = 20 * time.Millisecond
	paceMemory  = time.Minute // older rates fade
	idleRate    = 10          // commits a second, heartbeats included, up to which it does not rest
)

// A pacer makes a comparison give way to the applications. It compares the primary's commit rates during work and during
// rests, and rests just long enough to make up for the difference.
type pacer struct {
	countCommits func(context.Context) uint64

	since   time.Time // the start of the current work or rest
	commits uint64    // at that time

	working, resting tally
	period           tally // of about a second
	wasBusy          bool  // in the period before
}

type tally struct{ commits, seconds float64 }

func (t tally) plus(other tally) tally {
	return tally{t.commits + other.commits, t.seconds + other.seconds}
}

func (t tally) times(factor float64) tally { return tally{t.commits * factor, t.seconds * factor} }

func newPacer(ctx context.Context, countCommits func(context.Context) uint64) *pacer {
	return &pacer{countCommits: countCommits, since: time.Now(), commits: countCommits(ctx)}
}

func (s *server) countCommits(ctx context.Context) uint64 {
	_ = s.refresh(ctx) // catchUp reports it
	return s.Applied.Count()
}

// rest ends a step of work with a pause of at least the given length.
func (p *pacer) rest(ctx context.Context, pause time.Duration) error {
	worked := time.Since(p.since)
	if worked < minWork && pause == 0 {
		return ctx.Err()
	}

	p.endPhase(ctx, &p.working)
	if p.busy() {
		pause = max(pause, min(time.Duration(p.restFactor()*float64(worked)), maxRest))
	} else {
		p.working = tally{}
		p.resting = tally{}
	}
	if pause == 0 {
		return ctx.Err()
	}

	if err := sleep.For(ctx, pause); err != nil {
		return err
	}

	p.endPhase(ctx, &p.resting)
	return nil
}

// endPhase adds the current work or rest to its total.
func (p *pacer) endPhase(ctx context.Context, total *tally) {
	commits := max(p.countCommits(ctx), p.commits)
	phase := tally{float64(commits - p.commits), time.Since(p.since).Seconds()}
	p.commits = commits
	p.since = time.Now()

	fade := math.Exp(-phase.seconds / paceMemory.Seconds())
	p.working = p.working.times(fade)
	p.resting = p.resting.times(fade)

	*total = total.plus(phase)
	p.period = p.period.plus(phase)
}

// busy reports whether applications are writing.
func (p *pacer) busy() bool {
	isBusy := p.period.commits > idleRate*max(p.period.seconds, 1)
	if p.period.seconds >= 1 {
		p.wasBusy = isBusy
		p.period = tally{}
	}

	return isBusy || p.wasBusy
}

// restFactor returns how many times as long as the work a rest must be.
func (p *pacer) restFactor() float64 {
	loss := 1.0
	if expected := p.resting.commits * p.working.seconds; expected > 0 {
		// A small count may be high by chance.
		sure := max(p.working.commits-math.Sqrt(p.working.commits), 0)
		loss = 1 - sure*p.resting.seconds/expected
	}

	return max(loss/allowedLoss-1, minRest)
}
