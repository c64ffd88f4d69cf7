package backup

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/daemon"
)

// A scheduler starts the jobs that are due. It reads past runs from the repository, so it catches up on a missed run,
// and sees the runs of other servers and of commands.
type scheduler struct {
	*Site
	part    *part
	started time.Time

	catalog *catalog.Catalog
	read    time.Time // when the catalog was read
	logsEnd time.Time // up to when its newest backup could be rolled forward then; zero if it has no logs
	stamp   int64     // the sum of the lock files' mtimes at that time; it changes when a local job ends

	vanished vanished

	backups, verifies retry
}

// A retry spaces out the attempts at a job that fails.
type retry struct {
	pause time.Duration
	next  time.Time
}

func (r *retry) ready() bool { return !time.Now().Before(r.next) }

func (r *retry) note(err error, first, longest time.Duration) {
	r.pause = min(max(2*r.pause, first), longest)
	if err == nil {
		r.pause = 0
	}
	r.next = time.Now().Add(r.pause)
}

func (p *part) scheduler(site *Site) turn {
	site.Meter = &p.meter
	s := &scheduler{Site: site, part: p, started: time.Now()}

	return func(ctx context.Context) (time.Duration, error) {
		err := s.turn(ctx)
		pause := s.beat()
		if next := p.snapshot().Next; next != nil && next.Time.After(s.Now()) {
			pause = min(pause, next.Time.Sub(s.Now()))
		}
		return pause, err
	}
}

func (s *scheduler) turn(ctx context.Context) error {
	s.finishRestore(ctx)
	me, info := s.self(ctx)

	// The catalog is read at least every few minutes, and always before a job: another server may have done it.
	if err := s.refresh(ctx, s.catalog == nil || time.Since(s.read) > s.Takeover || s.dueKind(info, nil) != "" || s.dueVerify(me) != nil); err != nil {
		return err
	}

	me.Failing = s.part.snapshot().Problems[taskBackup] != ""

	servers, err := s.servers(ctx, me)
	if err != nil {
		return err
	}

	// After a start of the whole site, the other server's agent may not have written its note yet.
	// And file sync may not have connected yet.
	expectsPeer := me.Role == Primary && info.Replicas > 0 || me.Role == StaleReplica || me.Role == NoDatabase
	alone := len(servers) == 1 && expectsPeer
	if time.Since(s.started) < s.Takeover && (alone || me.StaleFiles) {
		return nil
	}

	bothFail := me.Failing && servers[0].Failing
	filesAsFresh := !me.StaleFiles || servers[0].StaleFiles
	mine := servers[0].Name == me.Name || bothFail && filesAsFresh
	isDue := s.dueKind(info, nil) != "" && s.backups.ready()
	if isDue && (mine || s.hasReplaced(me, servers[0], info)) {
		s.backups.note(s.do(ctx, taskBackup, func() error { return s.backUp(ctx, info, servers[0].Name == me.Name) }), s.Takeover, time.Hour)
	}

	if err := s.refresh(ctx, false); err != nil {
		return err
	}

	// The pause between attempts at a complete backup must not delay the schedule of the incomplete ones.
	next := s.next(s.catalog, s.Now(), (*catalog.Backup).Valid)
	if next != nil && next.Time.After(s.Now()) && next.Time.Before(s.backups.next) {
		s.backups.next = next.Time
	}

	verifier := servers[max(slices.IndexFunc(servers, func(s Server) bool { return s.HasKey }), 0)]
	if b := s.dueVerify(me); b != nil && verifier.Name == me.Name && s.verifies.ready() {
		s.verifies.note(s.do(ctx, taskVerify, func() error { return s.prove(ctx, b, me) }), 10*s.Takeover, 24*time.Hour)
	}

	return s.refresh(ctx, false)
}

// finishRestore cleans up after a restore that was killed. If a restore is running, it waits for its end.
func (s *scheduler) finishRestore(ctx context.Context) {
	if !exists(s.folderJournal()) && !exists(s.tableJournal()) {
		return
	}

	_, end, err := s.begin(ctx, changing)
	if err == nil {
		defer end()
		err = s.recover(ctx)
	}

	s.part.report(ctx, "restore", err)
}

// refresh rereads the repository's list of backups if a job, such as a backup or a verify, has
// ended on this machine since the last read. If must is set, it rereads the list in any case.
func (s *scheduler) refresh(ctx context.Context, must bool) error {
	var stamp int64
	for _, l := range []lane{changing, verifying} {
		if info, err := os.Stat(s.lockFile(l)); err == nil {
			stamp += info.ModTime().UnixMicro()
		}
	}

	if !must && stamp == s.stamp {
		return nil
	}

	c, err := s.Catalog(ctx)
	if err != nil {
		return err
	}

	// A store on another machine may be replaced on purpose, as "drover deploy" does with a dead one.
	if s.Repository.Scheme == "" {
		s.vanished.update(s.catalog, c)
	}
	s.part.report(ctx, taskHistory, s.vanished.err(s.Repository.Path))

	s.catalog = c
	s.read = time.Now()
	s.stamp = stamp

	status, err := s.status(ctx, c)
	s.logsEnd = status.Until

	s.part.update(func(p *PartState) {
		// A command or another server may have made up for a job that failed here.
		for task, job := range map[string]*Job{taskBackup: status.Last, taskVerify: status.Proven} {
			if job != nil && job.Time.After(s.part.ended[task]) && !job.Time.After(s.Now()) {
				delete(p.Problems, task)
			}
		}
		p.BackupStatus = status
	})

	return err
}

func (s *scheduler) do(ctx context.Context, task string, job func() error) error {
	s.part.update(func(p *PartState) { p.Running = task })
	err := job()
	s.part.update(func(p *PartState) {
		s.part.ended[task] = s.Now()
		p.Running = ""
	})
	s.part.report(ctx, task, err)
	return err
}

func (s *scheduler) emit(state string, level slog.Level, id, format string, values ...any) {
	s.part.host.Emit(daemon.Event{State: state, Level: level, Subject: id, Message: fmt.Sprintf(format, values...)})
}

// backUp takes the backup that is due. While the site can't be backed up completely, it keeps one
// incomplete backup for each scheduled time. The backup of a retry in between is kept only if it is
// more complete.
func (s *scheduler) backUp(ctx context.Context, info mariadb.Info, first bool) error {
	var expected catalog.Lacks
	if last := s.catalog.Newest((*catalog.Backup).Valid); last != nil && last.Partial {
		var err error
		if expected, err = s.foresee(ctx, s.catalog); err != nil {
			return err
		}
	}

	kind := s.dueKind(info, expected)
	if kind == "" || !first && s.leavesToFirst(expected) {
		return Notes(expected.Lines()).Err()
	}

	m, err := s.run(ctx, kind, options{wanted: func(lacks catalog.Lacks) bool { return s.dueKind(info, lacks) != "" }})
	if err != nil {
		return err
	}
	if m.WhyFull != "" {
		s.emit("FULL", slog.LevelWarn, m.ID, "this is a full backup, because %s", m.WhyFull)
	}

	for _, note := range m.Notes {
		s.emit("NOTE", slog.LevelInfo, m.ID, "%s", note)
	}

	for _, warning := range m.Warnings {
		s.emit("WARNING", slog.LevelWarn, m.ID, "%s", warning)
	}

	if len(m.Problems) > 0 {
		return fmt.Errorf("%s: %s", m.ID, strings.Join(m.Problems, "; "))
	}

	s.emit("DONE", slog.LevelInfo, m.ID, "the %s backup took %.1f s", m.Kind, m.Seconds)
	return nil
}

func (s *scheduler) prove(ctx context.Context, b *catalog.Backup, me Server) error {
	depth := Restore
	if !me.HasKey {
		depth = Hashes
	}

	results, err := s.Verify(ctx, b.ID, depth)
	if err != nil {
		return err
	}

	switch v := results[0]; {
	case v.Problem != "":
		return errors.New(b.ID + ": " + v.Problem)
	case v.unrecorded != nil: // without a pause, it would be due again at once
		return v.unrecorded
	case depth == Hashes:
		s.emit("UNPROVEN", slog.LevelWarn, b.ID, "the hashes are right, but no server has the key to try a restore: run drover backup verify --identity FILE")
	case len(v.Lacks) > 0:
		s.emit("UNPROVEN", slog.LevelWarn, b.ID, "it restores, but is incomplete: %s",
			strings.Join(v.Lacks.Reasons(), "; "))
	default:
		s.emit("PROVEN", slog.LevelInfo, b.ID, "the restore took %.1f s; files compared: %d, tables: %d",
			v.Seconds, v.Files, v.Tables)
	}

	return nil
}
