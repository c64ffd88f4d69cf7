package binlog

import (
	"context"
	"errors"
	"io/fs"
	"maps"
	"path"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
)

// Folder is the name of the repository's folder for binary logs.
const Folder = "binlog"

const recordName = "log.json"

// A Log is the record of one binary log. Its pieces, joined, are the server's file.
type Log struct {
	Key     string            `json:"key"` // its folder, below Folder
	Server  uint32            `json:"server_id"`
	Created time.Time         `json:"created"`
	Begins  GTIDs             `json:"begins"`          // what was committed before it
	Until   time.Time         `json:"until"`           // everything that was committed before this time is in this log or an earlier one
	Next    string            `json:"next,omitempty"`  // the key of the next log, once this one is whole
	Filter  mariadb.LogFilter `json:"filter,omitzero"` // what the server left out
	Pieces  []Piece           `json:"pieces"`

	MySQL    bool   `json:"mysql,omitempty"`
	Executed string `json:"previous_gtids,omitempty"` // MySQL's counterpart of Begins
}

// Format returns the format version of the log's record.
func (l *Log) Format() int {
	if l.MySQL {
		return archive.FormatMySQL
	}
	return archive.FormatMariaDB
}

// A Piece is a file in the repository that holds part of a binary log: the bytes from offset Start up to offset End.
type Piece struct {
	Start int64 `json:"start"`
	End   int64 `json:"end"`
	archive.File
}

// KeyOf returns the identifier (Log.Key) of the binary log that a file in the repository belongs to.
func KeyOf(name string) string { return strings.TrimPrefix(path.Dir(name), Folder+"/") }

func (l *Log) size() int64 {
	if len(l.Pieces) == 0 {
		return 0
	}
	return l.Pieces[len(l.Pieces)-1].End
}

func (l *Log) folder() string { return path.Join(Folder, l.Key) }
func (l *Log) record() string { return path.Join(l.folder(), recordName) }

// A Position is the point in the binary logs at which a backup was taken.
type Position struct {
	Log     string    `json:"log,omitempty"` // a key; "" if the server keeps no logs
	Offset  int64     `json:"offset,omitempty"`
	GTID    string    `json:"gtid"`
	Time    time.Time `json:"at"`
	Primary uint32    `json:"primary,omitempty"` // if a replica was backed up: the server_id of its primary
}

// An Index holds the records of a repository's binary logs. Its keys are the logs' identifiers (Log.Key).
type Index map[string]*Log

// Load reads the records of all logs. It returns an error in damaged for each damaged record, which leaves a gap in the
// index.
func Load(ctx context.Context, r *archive.Repository) (x Index, damaged []error, err error) {
	files, err := r.List(ctx, Folder)
	x = Index{}
	for _, f := range files {
		if path.Base(f.Name) != recordName {
			continue
		}

		l := new(Log)
		err := r.GetRecord(ctx, f.Name, l)
		switch {
		case err == nil && Folder+"/"+l.Key != path.Dir(f.Name):
			// Pruning removes the folder that the key names, so a wrong key would delete other files.
			damaged = append(damaged, &archive.DamageError{Name: f.Name, Problem: "it belongs in another folder"})
		case err == nil:
			x[l.Key] = l
		case archive.Damaged(err):
			damaged = append(damaged, err)
		case !errors.Is(err, fs.ErrNotExist):
			return nil, nil, err
		}
	}

	return x, damaged, err
}

// A Path is a sequence of stored binary logs without a gap, starting with the log in which a backup was taken.
type Path struct {
	Logs []*Log
	from Position
}

// Until returns the time that the binary logs in p reach: no transaction committed before it is in a later log.
func (p Path) Until() time.Time {
	var until time.Time
	for _, l := range p.Logs {
		if l.Until.After(until) {
			until = l.Until
		}
	}

	return until
}

// Own reports whether the binary logs in p come from the server that was backed up, and not from that server's primary.
func (p Path) Own() bool { return p.Logs[0].Key == p.from.Log }

// reachesBackup reports whether the logs in p have been stored at least up to the backup's position.
func (p Path) reachesBackup() bool {
	if p.Own() {
		return p.Logs[0].size() >= p.from.Offset
	}
	return p.Until().After(p.from.Time)
}

// Broken reports whether this sequence of binary logs ends at a gap: its last log names a successor that is not stored.
func (p Path) Broken() bool { return p.Logs[len(p.Logs)-1].Next != "" }

// Filters returns the binlog_do_db and binlog_ignore_db settings of each binary log in p that was
// written with any. If the time limit (to) is not zero, it skips the logs that began later, but
// never the first log.
func (p Path) Filters(to time.Time) (all []mariadb.LogFilter) {
	for i, l := range p.Logs {
		replayed := i == 0 || to.IsZero() || !l.Created.After(to)
		if replayed && l.Filter.Name() != "" {
			all = append(all, l.Filter)
		}
	}

	return all
}

// Size returns the number of bytes that the binary logs in p take in the repository.
func (p Path) Size() (bytes int64) {
	for _, l := range p.Logs {
		for _, piece := range l.Pieces {
			bytes += piece.Size
		}
	}
	return bytes
}

// starts returns the logs that contain a backup's position: at most one from the backed-up server and one from its
// primary.
func (x Index) starts(at Position) (all []*Log) {
	if own := x[at.Log]; own != nil {
		all = append(all, own)
	}

	// GTIDs repeat after a restore, so take the primary's newest log that is older than the backup.
	var best *Log
	for _, l := range x {
		candidate := l.Server == at.Primary && !l.Created.After(at.Time) && l.beginsBefore(parseHistory(at.GTID))
		if candidate && (best == nil || l.isNewerThan(best)) {
			best = l
		}
	}

	if best != nil {
		all = append(all, best)
	}

	return all
}

// isNewerThan orders logs by the time of their creation, and then by their keys.
func (l *Log) isNewerThan(other *Log) bool {
	if l.Created.Equal(other.Created) {
		return l.Key > other.Key
	}
	return l.Created.After(other.Created)
}

// Paths returns each gapless sequence of binary logs that can be replayed on top of a backup taken
// at the given position. The sequence that reaches the latest time comes first.
func (x Index) Paths(from Position) (all []Path) {
	for _, l := range x.starts(from) {
		// The limit on the length ends the loop if the records link in a circle.
		p := Path{from: from}
		for ; l != nil && len(p.Logs) < len(x); l = x[l.Next] {
			p.Logs = append(p.Logs, l)
		}

		if p.reachesBackup() {
			all = append(all, p)
		}
	}

	slices.SortStableFunc(all, func(a, b Path) int { return b.Until().Compare(a.Until()) })
	return all
}

// Beyond reports whether the stored binary logs resume after a gap. That is so if a log begins at
// or after time t, and no run of consecutive logs leads to it from the backup's position.
func (x Index) Beyond(from Position, t time.Time) bool {
	reached := x.reached([]Position{from})
	for _, l := range x {
		later := l.Until.After(t) && !l.Created.Before(t.Truncate(time.Second))
		if later && !reached[l] {
			return true
		}
	}

	return false
}

// Furthest returns the latest time that any server's logs reach.
func (x Index) Furthest() time.Time { return Path{Logs: slices.Collect(maps.Values(x))}.Until() }

// reached returns the set of logs that follow without a gap on any of the positions.
func (x Index) reached(positions []Position) map[*Log]bool {
	reached := map[*Log]bool{}
	for _, at := range positions {
		for _, l := range x.starts(at) {
			for ; l != nil && !reached[l]; l = x[l.Next] {
				reached[l] = true
			}
		}
	}

	return reached
}

// Expired returns the folders of the binary logs that can be deleted. Such a log ends before every
// backup that stays, and can't be replayed on top of any of them. retained holds the binary log
// positions of those backups.
func (x Index) Expired(retained []Position) (folders []string) {
	reached := x.reached(retained)
	for _, l := range x {
		outlastsBackup := slices.ContainsFunc(retained, func(at Position) bool {
			return !l.Until.Before(at.Time) || l.Created.After(at.Time)
		})
		if len(retained) > 0 && !reached[l] && !outlastsBackup {
			folders = append(folders, l.folder())
		}
	}

	slices.Sort(folders)
	return folders
}
