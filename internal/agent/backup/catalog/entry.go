// Package catalog lists the backups in a repository, links each to its base, and decides which ones retention keeps.
package catalog

import (
	"cmp"
	"context"
	"fmt"
	"path"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/flavor"
)

// A Kind says whether a backup is full, differential or incremental.
type Kind = wire.BackupKind

// The kinds of backups.
const (
	Full         Kind = "full"
	Differential Kind = "differential" // the changes since the newest full backup
	Incremental  Kind = "incremental"  // the changes since the newest backup of any kind
)

// Kinds lists the kinds of backups, the largest first.
var Kinds = []Kind{Full, Differential, Incremental}

// The names of the files in a backup's folder that are neither compressed nor encrypted.
const (
	entryName = "backup.json"
	sumsName  = "SHA256SUMS"
	CheckName = "verified.json"
)

// ServersFolder is the repository's folder for the agents' heartbeat records.
const ServersFolder = "servers"

// An Entry describes a finished backup. It never changes.
type Entry struct {
	ID         string    `json:"id"`
	Kind       Kind      `json:"kind"`
	Parent     string    `json:"parent"`
	Server     string    `json:"server"`
	Started    time.Time `json:"started"`
	Time       time.Time `json:"time"` // it holds no change from after this
	Seconds    float64   `json:"seconds"`
	Partial    bool      `json:"partial,omitempty"` // it lacks a part of the site
	Lacks      Lacks     `json:"lacks,omitempty"`   // which; see Missing
	Baseline   *Baseline `json:"baseline,omitempty"`
	Recipients string    `json:"recipients,omitempty"` // public age keys, with blanks between them
	Files      *Files    `json:"files,omitempty"`
	Database   *Database `json:"mariadb,omitempty"`
}

// Files describes the folders in a backup.
type Files struct {
	Folders []archive.Text `json:"folders"`
	Exclude []archive.Text `json:"exclude,omitempty"`
	Count   int            `json:"count"` // of the whole folders, with what the bases hold
	Bytes   int64          `json:"bytes"`
	Archive archive.File   `json:"archive"`
	Notes   archive.File   `json:"notes"` // a tree.Manifest
}

// Database describes the MariaDB or MySQL in a backup.
type Database struct {
	Version  string          `json:"server_version"`
	Data     archive.Text    `json:"datadir"`
	Timeline string          `json:"timeline"`
	Layout   mariadb.Layout  `json:"layout"`
	FromLSN  uint64          `json:"from_lsn"`
	ToLSN    uint64          `json:"to_lsn"`
	Position binlog.Position `json:"position"`
	Tables   int             `json:"tables"`
	Archive  archive.File    `json:"archive"`
	Notes    archive.File    `json:"notes"` // a list of mariadb.Table

	Damaged  int               `json:"damaged_tables,omitempty"` // how many more are in Notes, but not in the backup
	Settings *mariadb.Settings `json:"settings,omitempty"`       // nil in a backup of Drover 0.2.0
	Epoch    int64             `json:"epoch,omitempty"`          // see mariadb.Info; 0 up to Drover 0.3.0
}

// Server returns the flavor and release of the server that was backed up.
func (d *Database) Server() flavor.Version {
	v, _ := flavor.Parse(d.Version) // it was parsed before the backup, or is MariaDB's
	v.Flavor = cmp.Or(v.Flavor, flavor.MariaDB)
	return v
}

// Format returns the format version of the entry's record.
func (e *Entry) Format() int {
	if e.Database != nil && e.Database.Server().Flavor == flavor.MySQL {
		return archive.FormatMySQL
	}
	return archive.FormatMariaDB
}

// Stored lists the backup's compressed files.
func (e *Entry) Stored() (all []archive.File) {
	if e.Files != nil {
		all = append(all, e.Files.Archive, e.Files.Notes)
	}
	if e.Database != nil {
		all = append(all, e.Database.Archive, e.Database.Notes)
	}

	return all
}

// Size is the number of bytes that the backup takes, without its bases.
func (e *Entry) Size() (bytes int64) {
	for _, f := range e.Stored() {
		bytes += f.Size
	}
	return bytes
}

func (e *Entry) sums() (text string) {
	for _, f := range e.Stored() {
		text += fmt.Sprintf("%s  %s\n", f.SHA256, path.Base(f.Name))
	}
	return text
}

// Commit completes a backup: it writes SHA256SUMS, and then e as backup.json. Until then, the
// backup counts as unfinished.
func (e *Entry) Commit(ctx context.Context, r *archive.Repository) error {
	if err := r.Put(ctx, path.Join(e.ID, sumsName), strings.NewReader(e.sums())); err != nil {
		return err
	}

	files, err := r.List(ctx, e.ID)
	if err != nil {
		return err
	}

	if err := e.checkSizes(files); err != nil {
		return err
	}

	return r.PutRecord(ctx, path.Join(e.ID, entryName), e)
}
