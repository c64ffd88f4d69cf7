package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// maxExcluded limits how many damaged tables a backup skips. Each costs another run of mariadb-backup, and more suggest
// a dying disk.
const maxExcluded = 20

// The pauses after a copy has given way grow, so that together they outlast a statement of some minutes.
const (
	maxConflicts = 5
	firstPause   = 3 * time.Second
	pauseFactor  = 4
)

// longBlock is how long a backup may hold up the site without a warning.
const longBlock = 2 * time.Second

// packServer stores the server's archive. mariadb-backup stops at the first corrupt page, so packServer reruns it
// without the damaged table. If the socket has too few free connections, packServer reruns it at the admin port.
func (r *run) packServer(ctx context.Context, size int64) (p mariadb.Packed, err error) {
	job := mariadb.Job{
		Account:     r.account(),
		Data:        r.server.Data,
		Work:        r.work,
		Noting:      r.step("noting checksums", "tables"),
		Since:       r.since,
		Base:        r.blocks,
		CloneFolder: r.MariaDB.CloneFolder,
		Options:     r.MariaDB.ServerOptions,
		Packing:     func() { r.step("packing the copy", progress.Bytes)(size) },
	}

	store := func() (mariadb.Packed, error) { return r.storeServer(ctx, job, size) }

	for {
		p, err = r.retryConflicts(ctx, store)
		if errors.Is(err, mariadb.ErrTryAdminPort) {
			job.AtAdminPort = true
			continue
		}

		damage, is := errors.AsType[*mariadb.DamageError](err)
		if !is || slices.Contains(job.Exclude, damage.File) || len(job.Exclude) == maxExcluded {
			return p, err
		}

		job.Exclude = append(job.Exclude, damage.File)
	}
}

// retryConflicts calls store again each time that the copy has given way to the site.
func (r *run) retryConflicts(ctx context.Context, store func() (mariadb.Packed, error)) (mariadb.Packed, error) {
	pause := firstPause
	for attempt := 1; ; attempt++ {
		p, err := store()

		conflict, gaveWay := errors.AsType[*giveway.ConflictError](err)
		if !gaveWay {
			return p, err
		}
		if attempt == maxConflicts {
			return p, fmt.Errorf("the copy gave way %d times, because %w: %s, or back up a replica", attempt, err, adviceFor(conflict))
		}

		r.made.Notes.Add("the database's copy began again, because %v", err)
		r.Meter.Begin("giving way to the site", 0, "")
		if err := sleep.For(ctx, pause); err != nil {
			return p, err
		}
		pause *= pauseFactor
	}
}

func adviceFor(conflict *giveway.ConflictError) string {
	if len(conflict.Tables) > 0 {
		return "pause the job that rebuilds the table"
	}
	return "end the long statement or LOCK TABLES that is in the way (see SHOW PROCESSLIST)"
}

// storeServer runs the job once, and stores its archive.
func (r *run) storeServer(ctx context.Context, job mariadb.Job, size int64) (p mariadb.Packed, err error) {
	server := string(r.server.Flavor)
	count := r.step("backing up "+server, progress.Bytes)(size)
	pack := func(w io.Writer) (err error) {
		p, err = job.Pack(ctx, io.MultiWriter(w, count))
		return err
	}

	name := r.made.ID + "/" + mariadb.ArchiveName(r.server.Flavor)
	r.made.Database.Archive, err = r.repo.WriteSpooled(ctx, name, r.work, pack, r.step("storing "+server+"'s backup", progress.Bytes))
	return p, err
}

// noteGaps marks the backup as incomplete for each damaged table. It also warns about replication
// and binary log filters, which limit what can be restored.
func (r *run) noteGaps(p mariadb.Packed) {
	m := &r.made
	m.Database.Settings = p.Settings

	for _, t := range p.Tables {
		if t.Damaged {
			m.Database.Tables--
			m.Database.Damaged++
			r.advise(catalog.NoTable, "", fmt.Sprintf("table %q is damaged and not backed up (%s)", t, t.Unnoted), "restore it with --table, or drop it")
			if len(r.Recipients) > 0 { // the entry is not encrypted
				m.Lacks[len(m.Lacks)-1].Reason = "a table is damaged and not backed up"
			}
		}
	}

	filters := p.Settings.Filters
	if names := slices.Sorted(maps.Keys(filters.Replicate)); len(names) > 0 {
		m.Warnings.Add("this replica has %s, so tables that it does not follow can't be restored: back up the primary",
			strings.Join(names, " and "))
	}

	if name := filters.Log.Name(); name != "" && r.MariaDB.LogsEvery > 0 {
		m.Warnings.Add("%s has %s, so restore --to works only for the databases that it logs, and only with binlog_format=ROW",
			r.server.Flavor, name)
	}
}
