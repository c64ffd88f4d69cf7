package backup

import (
	"context"
	"log/slog"
	"maps"
	"os"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// part is the agent's backup service. It runs three loops, so a long backup delays neither the copying of binary logs
// nor this server's heartbeat in the repository.
type part struct {
	host      daemon.Host
	trees     func(daemon.Host) []SyncedTree
	adminPort func(daemon.Host) *mariadb.AdminPort
	meter     progress.Meter
	dialer    remote.Dialer // paces the SSH logins of all three loops

	mu      sync.Mutex // protects what follows
	config  Config
	changed chan struct{} // closed when config is replaced
	state   PartState
	ended   map[string]time.Time // by task: when the last backup or verify ended
	shipped time.Time            // when the last copy of the binary logs ended well, also if no backup needed any
}

// PartState is the status of the agent's backup part: a summary of the repository, the running job, and any problems.
type PartState = wire.BackupState

// The names of the backup part's tasks, under which their failures appear in its status and metrics.
const (
	taskBackup   = "backup"
	taskVerify   = "verify"
	taskLogs     = "binlog"
	taskSchedule = "schedule"
	taskAnnounce = "repository"
	taskHistory  = "history"
)

func newPart(h daemon.Host, trees func(daemon.Host) []SyncedTree, adminPort func(daemon.Host) *mariadb.AdminPort) daemon.Part[Config] {
	folder, _ := os.Getwd() // without one, no relative path works
	return &part{
		host:      h,
		trees:     trees,
		adminPort: adminPort,
		ended:     map[string]time.Time{},
		changed:   make(chan struct{}),
		state:     PartState{State: h.State, Folder: folder, Problems: map[string]string{}},
	}
}

// Set takes new settings. A running job finishes with the old ones.
func (p *part) Set(c Config) {
	p.mu.Lock()
	defer p.mu.Unlock()

	close(p.changed)
	c.Repository = c.Repository.PacedBy(&p.dialer)
	p.config = c
	p.changed = make(chan struct{})
}

func (p *part) update(change func(*PartState)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	change(&p.state)
}

// Status returns the backup part's current PartState: a summary of the repository, the running job, and any problems.
func (p *part) Status() any { return p.snapshot() }

func (p *part) snapshot() PartState {
	p.mu.Lock()
	defer p.mu.Unlock()

	s := p.state
	s.Overdue = p.config.overdue(s.Last, time.Now()) // here, because the scheduler may be what hangs
	s.Problems = maps.Clone(s.Problems)

	if s.Running != "" {
		s.Progress = new(p.meter.Report())
	}

	return s
}

func (p *part) Run(ctx context.Context) error {
	var group sync.WaitGroup
	group.Go(func() { p.loop(ctx, taskAnnounce, p.announcer) })
	group.Go(func() { p.loop(ctx, taskLogs, p.shipper) })
	group.Go(func() { p.loop(ctx, taskSchedule, p.scheduler) })
	group.Wait()
	return nil
}

// A turn runs one iteration of a background task, such as copying binary logs, and returns the pause before the next.
type turn func(context.Context) (time.Duration, error)

// loop runs a background task until ctx ends. It opens the repository, gets the task's function
// from the callback begin, and calls that function repeatedly. When the configuration changes, it
// starts over.
func (p *part) loop(ctx context.Context, task string, begin func(*Site) turn) {
	for ctx.Err() == nil {
		p.mu.Lock()
		config := p.config
		changed := p.changed
		p.mu.Unlock()

		wait := func(d time.Duration, err error) (goOn bool) {
			p.report(ctx, task, err)

			select {
			case <-time.After(d):
				return true
			case <-changed:
			case <-ctx.Done():
			}

			return false
		}

		site, err := Open(ctx, config, p.host.State)
		if err != nil {
			p.report(ctx, taskAnnounce, err) // once, and not for each loop
			if task != taskAnnounce {
				err = nil
			}
			wait(config.beat(), err)
			continue
		}

		site.Trees = func() []SyncedTree { return p.trees(p.host) }
		site.AdminPort = func() *mariadb.AdminPort { return p.adminPort(p.host) }

		for do, goOn := begin(site), true; goOn; {
			goOn = wait(do(ctx))
		}

		site.Close()
	}
}

// beat returns how often each agent writes its heartbeat record to the repository and reads the records of the other
// agents.
func (c *Config) beat() time.Duration { return c.Takeover / 6 }

// report records a task's result, and emits an event when the task starts to fail or recovers. Every failed backup or
// verify emits an event.
func (p *part) report(ctx context.Context, task string, err error) {
	if ctx.Err() != nil {
		return
	}

	var failed bool
	p.update(func(s *PartState) {
		_, failed = s.Problems[task]
		delete(s.Problems, task)
		if err != nil {
			s.Problems[task] = err.Error()
		}
	})

	switch job := task == taskBackup || task == taskVerify; {
	case err != nil && (job || !failed):
		p.host.Emit(daemon.Event{State: "FAILED", Level: slog.LevelError, Subject: task, Message: err.Error()})
	case err == nil && failed:
		p.host.Emit(daemon.Event{State: "RECOVERED", Level: slog.LevelWarn, Subject: task, Message: "it works again"})
	}
}

func (p *part) announcer(s *Site) turn {
	return func(ctx context.Context) (time.Duration, error) {
		me, _ := s.self(ctx)
		me.Failing = p.snapshot().Problems[taskBackup] != "" || me.StaleFiles // Drover 0.2.0 does not read StaleFiles
		return s.beat(), s.announce(ctx, me)
	}
}

func (p *part) shipper(s *Site) turn {
	shipper := s.newShipper()
	return func(ctx context.Context) (time.Duration, error) {
		if s.MariaDB == nil || s.MariaDB.LogsEvery == 0 {
			return time.Hour, nil
		}

		err := s.ship(ctx, shipper)
		if err == nil {
			p.update(func(state *PartState) {
				p.shipped = time.Now()
				if shipper.Active() {
					state.Shipped = s.Now()
				}
			})
		}

		return s.MariaDB.LogsEvery, err
	}
}

// LacksLogs reports whether the repository may lack binary logs of this machine, apart from those of the last moments.
// That holds from the agent's start until a copy has ended well, and while the copies fail or hang.
func (p *part) LacksLogs() bool {
	p.mu.Lock()
	defer p.mu.Unlock()

	db := p.config.MariaDB
	return db != nil && db.LogsEvery > 0 && time.Since(p.shipped) > 3*db.LogsEvery
}
