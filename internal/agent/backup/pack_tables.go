package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// maxExcluded limits how many damaged tables a backup skips. Each costs another run of mariadb-backup, and more suggest
// a dying disk.
const maxExcluded = 20

// packServer stores the server's archive. mariadb-backup stops at the first corrupt page, so packServer reruns it
// without the damaged table.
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

	name := string(r.server.Flavor)
	for {
		count := r.step("backing up "+name, progress.Bytes)(size)
		r.made.Database.Archive, err = r.repo.WriteSpooled(ctx, r.made.ID+"/"+mariadb.ArchiveName(r.server.Flavor), r.work, func(w io.Writer) (err error) {
			p, err = job.Pack(ctx, io.MultiWriter(w, count))
			return err
		}, r.step("storing "+name+"'s backup", progress.Bytes))

		damage, is := errors.AsType[*mariadb.DamageError](err)
		if !is || slices.Contains(job.Exclude, damage.File) || len(job.Exclude) == maxExcluded {
			return p, err
		}

		job.Exclude = append(job.Exclude, damage.File)
	}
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
