package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// pack stores the folders and the database. If only one of them fails, the backup keeps the other.
func (r *run) pack(ctx context.Context, lastAttempt bool) error {
	m := &r.made
	filesErr := r.packFiles(ctx)
	if filesErr != nil {
		if m.Database == nil || ctx.Err() != nil {
			return fmt.Errorf("back up the files: %w", filesErr)
		}
		r.lose(catalog.NoFolder, "/", "the folders are not backed up", filesErr)
		m.Files = nil
		r.found = nil
	}

	m.Time = r.Now().UTC()

	switch err := r.packDatabase(ctx); {
	case err == nil:
	case filesErr != nil && !errors.Is(err, mariadb.ErrRenamed): // probably the repository is at fault
		return fmt.Errorf("back up the files: %w", filesErr)
	case m.Files == nil, ctx.Err() != nil, errors.Is(err, mariadb.ErrRenamed) && !lastAttempt:
		return fmt.Errorf("back up %s: %w", r.server.Flavor, err)
	default:
		r.lose(catalog.NoDatabase, "", "the database is not backed up", err)
		m.Database = nil
	}

	return nil
}

func (r *run) packFiles(ctx context.Context) (err error) {
	m := &r.made
	f := r.made.Files
	if f == nil {
		return nil
	}

	job := tree.Job{
		Folders: convert[string](f.Folders),
		Exclude: r.excludes(),
		Base:    r.files,
		Memory:  r.memory(m.ID),
		Begin:   r.step("backing up files", progress.Bytes),
	}

	var p tree.Packed
	pack := func(w io.Writer) (err error) {
		p, err = job.Pack(ctx, w)
		return err
	}

	r.Meter.Begin("looking for changed files", 0, "")
	f.Archive, err = r.repo.Write(ctx, m.ID+"/files.tar", pack)
	if errors.Is(err, tree.ErrRenamed) {
		m.Notes.Add("a folder was renamed or replaced while tar ran, so this backup holds all files")
		job.Base = job.Base.Forget()
		f.Archive, err = r.repo.Write(ctx, m.ID+"/files.tar", pack)
	}
	if err != nil {
		return err
	}

	m.Notes.AddSome(p.Changed)
	if len(p.Failed) > 0 { // the names stay out of the entry, which is not encrypted
		r.lack(catalog.Unread, "/", "tar could not read some files (%d errors)", len(p.Failed))
		m.Problems.AddSome(p.Failed)
	}

	r.found = p.Manifest
	for _, folder := range job.Folders {
		if count, _ := p.Manifest.Total(folder); count == 0 {
			m.Warnings.Add("%q has no files: check that it is mounted", folder)
		}
	}

	f.Count, f.Bytes = p.Manifest.Total("/")
	f.Notes, err = r.repo.Write(ctx, m.ID+"/notes-files.jsonl", p.Manifest.Write)
	return err
}

func (r *run) packDatabase(ctx context.Context) (err error) {
	m := &r.made
	db := r.made.Database
	if db == nil {
		return nil
	}

	var size int64
	if m.Kind == catalog.Full {
		size = mariadb.Size(r.server.Data)
	}

	p, err := r.packServer(ctx, size)
	if err != nil {
		return err
	}
	if p.FromLSN != r.since || p.ToLSN < r.since {
		return fmt.Errorf("the server is at LSN %d, before its base's %d: take a full backup", p.ToLSN, r.since)
	}

	if p.Blocks != nil {
		if err := archive.SaveRecord(r.blocksFile(m.ID), p.Blocks); err != nil {
			return err
		}
	}

	if p.Blocked > longBlock {
		m.Warnings.Add("the backup blocked writes for %.0f seconds: back up a replica, or convert large tables to InnoDB", p.Blocked.Seconds())
	}
	if p.Doubt != "" {
		m.Notes.Add("the checksums are of the copy, and not of the live tables, because %s", p.Doubt)
	}

	m.Time = r.Now().Add(-time.Since(p.Time)).UTC()
	db.FromLSN = p.FromLSN
	db.ToLSN = p.ToLSN
	db.Tables = len(p.Tables)
	db.Position = r.position(p.Moment)
	m.Notes.AddSome(unnoted(p.Tables))
	r.noteGaps(p)
	r.tables = siteTables(p.Tables)
	db.Notes, err = r.repo.Write(ctx, m.ID+"/notes-tables.json", func(w io.Writer) error {
		return json.NewEncoder(w).Encode(p.Tables)
	})

	return err
}

func (r *run) position(m mariadb.Moment) binlog.Position {
	at := binlog.Position{GTID: m.GTID, Time: m.Time.UTC()}
	if r.server.Logs == "" {
		if r.MariaDB.LogsEvery > 0 && r.server.Flavor == flavor.MySQL {
			r.made.Warnings.Add("restore --to needs binary logs: set log_bin and log_replica_updates in MySQL, without binlog_encryption")
		} else if r.MariaDB.LogsEvery > 0 {
			r.made.Warnings.Add("restore --to needs binary logs: set log_bin and log_slave_updates in MariaDB, without encrypt_binlog")
		}
		return at
	}

	if m.Log == "" {
		r.made.Warnings.Add("restore --to can't go on from this backup: with tables that are not InnoDB's, it needs binlog_format=ROW and no filter")
		return at
	}

	l, err := binlog.Describe(filepath.Join(r.server.Logs, m.Log), r.server.Timeline, r.server.ServerID)
	if err != nil {
		r.made.Warnings.Add("restore --to can't go on from this backup: %v", err)
		return at
	}

	at.Log = l.Key
	at.Offset = m.Offset

	// The GTID is a place in the primary's logs, unless the replica has logged nothing yet, or last
	// logged a write of its own.
	if m.GTID != "" &&
		(r.server.Flavor == flavor.MySQL || !strings.Contains(m.GTID, fmt.Sprintf("-%d-", r.server.ServerID))) {
		at.Primary = r.server.PrimaryID
	}

	return at
}

func unnoted(tables []mariadb.Table) (lines []string) {
	for _, t := range tables {
		if t.Sum == "" && t.Type != "SEQUENCE" && !t.Damaged {
			lines = append(lines, fmt.Sprintf("table %q is backed up without a checksum: %s", t, t.Unnoted))
		}
	}
	return lines
}
