package backup

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/progress"
	"github.com/drover-lvs/drover/internal/text/walltime"
)

// A Site is this machine's data and the repository of its backups. It runs one job at a time.
type Site struct {
	Config
	Meter *progress.Meter     // may be nil
	Now   func() time.Time    // the clock
	Trees func() []SyncedTree // the folders that file sync keeps on this server; may be nil

	AdminPort func() *mariadb.AdminPort // may be nil

	state string
	repo  *archive.Repository
}

// Open connects to the repository. state is a local folder; if it is lost, the next backup is a full one.
func Open(ctx context.Context, c Config, state string) (*Site, error) {
	recipients, err := parseRecipients(c.Recipients)
	if err != nil {
		return nil, err
	}

	if state, err = filepath.Abs(state); err != nil {
		return nil, err
	}

	place, err := store.Open(ctx, c.Repository)
	if err != nil {
		return nil, err
	}

	return &Site{
		Config: c,
		Now:    time.Now,
		state:  state,
		repo:   &archive.Repository{Store: place, Recipients: recipients, Identity: c.Identity},
	}, nil
}

// Close ends the connection to the repository.
func (s *Site) Close() error { return s.repo.Close() }

// Catalog reads the list of backups.
func (s *Site) Catalog(ctx context.Context) (*catalog.Catalog, error) {
	return catalog.Load(ctx, s.repo)
}

func (s *Site) errEmpty() error {
	return fmt.Errorf("%s has no backups yet: take one with drover backup run", s.Repository)
}

// step returns a function that starts a named step on the progress meter and returns the step's counter.
func (s *Site) step(name, unit string) func(total int64) tool.Counter {
	return func(total int64) tool.Counter {
		s.Meter.Begin(name, total, unit)
		return s.Meter.Add
	}
}

// A lane is a group of jobs that share a lock file, such as backups and restores. Only one job of a
// lane runs at a time on a machine, in the agent or in a command.
type lane struct{ name, jobs string }

var (
	changing  = lane{"change", "another backup or restore"}
	verifying = lane{"verify", "a verify"}
	shipping  = lane{"binlog", "the copy of the binary logs"}
)

func (s *Site) lockFile(l lane) string { return filepath.Join(s.state, l.name+".lock") }

// lock waits for the lane's lock and returns the lock file. Closing the file releases the lock.
func (s *Site) lock(ctx context.Context, l lane) (*os.File, error) {
	if err := os.MkdirAll(s.state, 0o700); err != nil {
		return nil, fmt.Errorf("%w: run this as root, or give --state", err)
	}

	f, err := os.OpenFile(s.lockFile(l), os.O_RDWR|os.O_CREATE, 0o600)
	for first := true; err == nil; first = false {
		err = unix.Flock(int(f.Fd()), unix.LOCK_EX|unix.LOCK_NB)
		if err == nil {
			return f, nil
		}
		if errors.Is(err, unix.EWOULDBLOCK) {
			if first {
				s.Meter.Begin("waiting for "+l.jobs+" to end", 0, "")
			}
			s.Meter.Add(0)
			err = sleep.For(ctx, 50*time.Millisecond)
		}
	}

	f.Close()
	return nil, err
}

// begin waits for the lock that a group of jobs (l) shares, and returns an empty work folder for the job. The returned
// function end removes the folder and releases the lock.
func (s *Site) begin(ctx context.Context, l lane) (work string, end func(), err error) {
	lock, err := s.lock(ctx, l)
	if err != nil {
		return "", nil, err
	}

	work = filepath.Join(cmp.Or(s.Work, s.state), "drover-"+l.name)
	end = func() {
		_ = os.RemoveAll(work)                               // the next job tries again
		_ = os.Chtimes(lock.Name(), time.Time{}, time.Now()) // tells the agent to read the catalog again
		lock.Close()
	}

	if err := cmp.Or(os.RemoveAll(work), os.MkdirAll(filepath.Dir(work), 0o700), os.Mkdir(work, 0o700)); err != nil {
		lock.Close()
		return "", nil, err
	}

	return work, end, nil
}

// sweep removes the work folder that a killed job has left, unless another job of the same group (l) is running.
func (s *Site) sweep(l lane) {
	ctx, cancel := context.WithCancel(context.Background())
	cancel() // try the lock once
	if _, end, err := s.begin(ctx, l); err == nil {
		end()
	}
}

// Notes are sentences for the user, without their full stops.
type Notes = wire.Notes

func convert[To, From ~string](from []From) (to []To) {
	for _, s := range from {
		to = append(to, To(s))
	}
	return to
}

func clock(t time.Time) string { return walltime.Format(t) }
