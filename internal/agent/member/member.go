package member

import (
	"context"
	"errors"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// failureGrace is how long a task may fail before that is reported. Most fail for a moment when the voters change.
const failureGrace = 5 * time.Second

const servingTask = "serve the cluster port"

// maxReason bounds a reason in the presence, whose size is limited.
const maxReason = 300

// A member does the part's work for as long as the machine is in one cluster.
type member struct {
	*part
	session  *cluster.Session
	census   *census.Reader
	seat     seat
	newest   atomic.Pointer[status.Cluster]
	changing sync.Mutex    // one leave or recovery at a time
	left     chan struct{} // closed to make run forget the cluster
	leave    func()        // closes left
	ended    chan struct{} // closed when run has returned

	// Each of these belongs to one task.
	lease    *store.Lease
	backedUp string    // the machines at the last backup
	stuck    time.Time // since when a change of voters fails
	shared   *Settings // what share has last written
	saved    time.Time // when the census was last saved
	repaired time.Time
	fetched  time.Time // when the files for the user's etcd were last copied

	delaysLocks     map[string]bool // by machine ID; it belongs to observe
	allLocksDelayed atomic.Bool

	writing sync.Mutex // held while ca.pem is written
	syncing sync.Mutex // held while the secrets are written; protects keys
	keys    string     // the folder of drover.conf

	mu       sync.Mutex // protects what follows
	presence census.Presence
	failing  time.Time // since when presence has failures
}

func newMember(p *part, s *cluster.Session) *member {
	m := &member{
		part:    p,
		session: s,
		census:  census.NewReader(s),
		left:    make(chan struct{}),
		ended:   make(chan struct{}),
	}

	m.leave = sync.OnceFunc(func() { close(m.left) })
	m.delaysLocks = map[string]bool{}
	m.presence.Failures = map[string]string{}
	starting := census.NotJoined()
	starting.Joined = true
	starting.Self = s.Self().ID
	m.newest.Store(&starting)

	return m
}

// run does the tasks until ctx ends, or the machine loses its address or is out of the cluster. In
// the last case it deletes the machine's identity.
func (m *member) run(ctx context.Context) error {
	defer close(m.ended)

	m.current.Store(m)
	defer m.current.Store(nil)

	working, stop := context.WithCancel(ctx)
	var tasks sync.WaitGroup
	start := func(name string, pause time.Duration, round func(context.Context) error) {
		tasks.Go(func() { m.repeat(working, name, pause, round) })
	}
	home := m.session.Self().Address

	start(servingTask, regularly, m.serve)
	_ = m.followRoster(working) // the cluster may have been recovered without this machine
	start("run etcd", quickly, m.vote)
	start("announce itself", regularly, m.announce)
	start("measure its disk", 24*time.Hour, m.measure)
	start("change the voters", regularly, m.steward)
	start("share its settings", regularly, m.share)
	start("read the state", seldom, m.observe)
	start("follow the roster", seldom, m.followRoster)
	start("repair the documents", regularly, m.repair)
	start("back up the state", seldom, m.backUp)
	start("install the secrets", 2*regularly, m.installSecrets)
	start("keep its certificates", seldom, m.keepCertificates)
	start("finish a rotation", seldom, watchRotations(m.session))
	start("call absent machines", seldom, m.callAbsent)
	start("free the locks of dead holders", seldom, m.sweepLocks)

	tasks.Go(func() {
		m.whileAtHome(working, home)
		stop()
	})

	tasks.Go(func() { arbiter.Run(working, m.session, m.folder, m.host.Log) })
	select {
	case <-working.Done():
	case <-m.session.Done():
	case <-m.left:
	}

	stop()
	tasks.Wait()
	m.seat.handOver(context.WithoutCancel(ctx))

	m.seat.mu.Lock()
	m.seat.stop()
	m.seat.mu.Unlock()

	if m.lease != nil {
		m.lease.Detach() // a restart of the agent must not look like the machine's death
	}

	out := closed(m.left) || errors.Is(m.session.Err(), cluster.ErrRemoved)
	m.session.Close()

	if !out {
		return nil
	}

	m.host.Emit(daemon.Event{
		State:   "LEFT",
		Level:   slog.LevelWarn,
		Message: "this machine is out of the cluster, and forgets its keys and data",
	})

	return cluster.Wipe(m.folder)
}

// whileAtHome returns when the machine has moved away from home, or has lacked that address three times in a row.
func (m *member) whileAtHome(ctx context.Context, home netip.AddrPort) {
	for misses := 0; misses < 3 && m.session.Self().Address == home && sleep.ToTick(ctx, regularly) == nil; {
		misses++
		if !errors.Is(m.session.CheckAddress(), cluster.ErrElsewhere) {
			misses = 0
		}
	}
}

// repeat runs the rounds of a task until ctx ends, and reports a failure that lasts. A missing quorum is not the task's
// failure: the census reports it.
func (m *member) repeat(ctx context.Context, task string, pause time.Duration, round func(context.Context) error) {
	var since time.Time
	for {
		err := round(ctx)
		next := pause
		switch {
		case ctx.Err() != nil:
			return
		case err == nil || errors.Is(err, store.ErrUnavailable):
			since = time.Time{}
			m.setFailure(task, nil)
		case since.IsZero():
			since = time.Now()
		case sleep.Elapsed(since, time.Now(), failureGrace):
			m.setFailure(task, err)
			next = seldom
		}

		wait := sleep.ToTick
		if next >= seldom { // these tasks call the directors, which all machines must not do at once
			wait = sleep.For
		}
		if wait(ctx, next) != nil {
			return
		}
	}
}

func (m *member) setFailure(task string, err error) {
	m.mu.Lock()
	_, known := m.presence.Failures[task]

	if len(m.presence.Failures) == 0 {
		m.failing = time.Now()
	}

	delete(m.presence.Failures, task)
	if err != nil {
		m.presence.Failures[task] = err.Error()[:min(len(err.Error()), maxReason)]
	}

	m.mu.Unlock()
	if err != nil && !known {
		m.host.Emit(daemon.Event{
			State:   "FAILED",
			Level:   slog.LevelError,
			Message: "can't " + task + ": " + err.Error(),
		})
	} else if err == nil && known {
		m.host.Emit(daemon.Event{State: "HEALED", Message: "can " + task + " again"})
	}
}

func (m *member) failure() *daemon.Failure {
	m.mu.Lock()
	defer m.mu.Unlock()

	if len(m.presence.Failures) == 0 {
		return nil
	}

	task := slices.Min(slices.Collect(maps.Keys(m.presence.Failures)))
	return &daemon.Failure{Reason: "can't " + task + ": " + m.presence.Failures[task], Since: m.failing}
}

// measure times the disk, which decides among the candidates for a seat.
func (m *member) measure(context.Context) error {
	took, err := voter.MeasureSync(m.folder)
	m.say(func(p *census.Presence) { p.Sync = took })
	return err
}

// observe takes a census for the part's status, and saves it for the time without a quorum.
func (m *member) observe(ctx context.Context) error {
	c := m.census.Take(ctx)
	if ctx.Err() != nil {
		return nil
	}

	if c.Err == nil {
		m.noteLockDelays(ctx, c)
	}

	report := c.Report(time.Now())
	before := m.newest.Swap(&report)
	if before.Quorum && !report.Quorum {
		m.host.Emit(daemon.Event{State: "NO_QUORUM", Level: slog.LevelWarn, Message: c.Err.Error()})
	} else if report.Quorum && !before.Quorum {
		m.host.Emit(daemon.Event{State: "QUORUM", Message: "the cluster has a quorum"})
	}

	same := slices.EqualFunc(before.Members, report.Members, func(a, b status.ClusterMember) bool {
		return a.ID == b.ID && a.Present == b.Present
	})
	if c.Err != nil || (same && time.Since(m.saved) < time.Minute) {
		return nil
	}

	m.saved = time.Now()
	return c.Seen.Save(m.folder)
}
