package backup

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/blocks"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
)

// Made is the result of a backup.
type Made struct {
	catalog.Entry
	WhyFull  string   `json:"why_full,omitempty"` // if another kind was asked for
	Notes    Notes    `json:"notes,omitempty"`
	Warnings Notes    `json:"warnings,omitempty"` // what an operator should look into
	Problems Notes    `json:"problems,omitempty"` // what the backup lacks, or what failed after it
	Removed  []string `json:"removed,omitempty"`  // the backups that retention let go
}

// A run holds the state of a backup in progress.
type run struct {
	*Site
	made   Made
	work   string
	server mariadb.Info
	files  tree.Base
	since  uint64         // MariaDB: the LSN of the base
	blocks *blocks.Hashes // MySQL: the files of the base

	options
	found  tree.Manifest // what the folders hold
	tables int           // how many the site has
}

// options adjusts a single backup: whether to accept a site that has shrunk, and when to keep an incomplete backup.
type options struct {
	accept bool                     // a shrink or a missing mount is intended
	wanted func(catalog.Lacks) bool // reports whether a backup with such lacks is worth keeping; nil: any is
}

// Run takes a backup and applies retention. If a part of the site can't be backed up, it keeps the
// rest and says so in Problems.
func (s *Site) Run(ctx context.Context, kind catalog.Kind) (*Made, error) {
	return s.run(ctx, kind, options{})
}

// Accept takes a backup of a site that has shrunk, or lost a mount, on purpose. Unlike Run, it does
// not mark the backup as incomplete for that. Later backups are compared with this one.
func (s *Site) Accept(ctx context.Context, kind catalog.Kind) (*Made, error) {
	return s.run(ctx, kind, options{accept: true})
}

func (s *Site) run(ctx context.Context, kind catalog.Kind, o options) (*Made, error) {
	work, end, err := s.begin(ctx, changing)
	if err != nil {
		return nil, err
	}
	defer end()

	s.sweep(verifying)
	r := &run{
		Site:    s,
		options: o,
		work:    work,
		made: Made{Entry: catalog.Entry{
			Kind:       kind,
			Server:     s.Name,
			Recipients: s.recipientList(),
			Started:    s.Now().UTC(),
		}},
	}

	m := &r.made
	if err := s.recover(ctx); err != nil {
		m.Warnings.Add("%v", err)
	}

	r.look(ctx)
	if m.Files == nil && m.Database == nil {
		return nil, m.Problems.Err()
	}

	if err := r.takeWithRetries(ctx); err != nil {
		// Free the space now if that is quick. The next run does it otherwise.
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 3*time.Second)
		defer cancel()

		_, _ = s.tidy(ctx)
		return nil, err
	}

	r.followUp(ctx)
	return m, nil
}

// followUp copies the binary logs and applies retention.
func (r *run) followUp(ctx context.Context) {
	m := &r.made
	if m.Database != nil {
		if err := r.repairLog(ctx, m.Database.Position.Log); err != nil {
			m.Problems.Add("the binary logs were not copied: %v", err)
		}
	}

	if pruned, err := r.prune(ctx, false); err != nil {
		m.Problems.Add("old backups were not removed: %v", err)
	} else {
		m.Removed = pruned.removed()
	}
}

// look finds the folders and the MariaDB server to back up. It marks the backup as incomplete for
// each that is missing, or whose data is behind that of the other servers.
func (r *run) look(ctx context.Context) {
	m := &r.made
	if folders := r.folders(); folders != nil {
		m.Files = &catalog.Files{Folders: convert[archive.Text](folders), Exclude: convert[archive.Text](r.Exclude)}
	}

	if r.MariaDB != nil {
		var err error
		if r.server, err = r.serverInfo(ctx); err != nil {
			r.lose(catalog.NoDatabase, "", "the database is not backed up", err)
		} else {
			m.Database = &catalog.Database{
				Version:  r.server.Version,
				Data:     archive.Text(r.server.Data),
				Timeline: r.server.Timeline,
				Layout:   r.server.Layout,
				Epoch:    r.server.Epoch,
			}
		}
	}

	r.checkFreshness()
}

// folders returns the configured folders, sorted, with symbolic links resolved: tar would save only
// the link. If a folder can't be backed up, it marks the backup as incomplete.
func (r *run) folders() (all []string) {
	for _, folder := range r.Folders {
		real, err := filepath.EvalSymlinks(folder + "/.")
		if err == nil && tree.Within(r.state, real) {
			err = fmt.Errorf("it holds the state folder %s: list its other subfolders instead", r.state)
		}
		if err != nil {
			r.lack(catalog.NoFolder, folder, "%q is not backed up: %v", folder, err)
		} else if !slices.ContainsFunc(all, func(other string) bool { return tree.Within(real, other) }) {
			all = append(slices.DeleteFunc(all, func(other string) bool { return tree.Within(other, real) }), real)
		}
	}

	slices.Sort(all)
	return all
}

func (s *Site) account() mariadb.Account {
	a := s.MariaDB.Account
	a.AdminPort = s.AdminPort
	return a
}

func (s *Site) serverInfo(ctx context.Context) (mariadb.Info, error) {
	c, err := s.account().Connect(ctx)
	if err != nil {
		return mariadb.Info{}, err
	}
	defer c.Close()
	return c.Info(ctx)
}

func (r *run) takeWithRetries(ctx context.Context) error {
	const attempts = 5
	before := *r
	for n := 1; ; n++ {
		if err := r.take(ctx, n == attempts); !errors.Is(err, mariadb.ErrRenamed) || n == attempts {
			return err
		}

		*r = before
		if r.made.Kind != catalog.Full {
			r.made.Kind = catalog.Full
			r.made.WhyFull = mariadb.ErrRenamed.Error()
		}
	}
}

func (r *run) take(ctx context.Context, lastAttempt bool) error {
	m := &r.made
	started := time.Now()

	c, err := r.tidy(ctx)
	if err != nil {
		return err
	}

	if m.Kind != catalog.Full {
		if m.WhyFull, err = r.chooseBase(ctx, c); err != nil {
			return err
		}
		if m.WhyFull != "" {
			m.Kind = catalog.Full
		}
	}

	m.ID = c.NewID(m.Kind, m.Started)
	if err := os.MkdirAll(r.pending(m.ID), 0o700); err != nil {
		return err
	}

	if err := r.pack(ctx, lastAttempt); err != nil {
		return err
	}

	if err := r.inspect(c.Baseline(r.Name)); err != nil {
		return err
	}

	if r.wanted != nil && !r.wanted(m.Lacks) {
		return m.Problems.Err()
	}

	m.Seconds = time.Since(started).Round(time.Millisecond).Seconds()
	if err := m.Commit(ctx, r.repo); err != nil {
		return err
	}

	return os.Remove(r.pending(m.ID))
}
