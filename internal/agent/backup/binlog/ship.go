package binlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
)

// A Shipper copies the logs of the server on this machine. Only one may run at a time.
type Shipper struct {
	// Backups returns the positions of all backups. Logs from before the oldest are of no use.
	Backups func(context.Context) ([]Position, error)
	// Memory is a local file in which Ship notes where the logs are, for ShipStopped.
	Memory string
	// Mend is the key of a log to read back, and to copy again if it is damaged.
	Mend string

	open    string      // the key of the log that was open last time
	stopped mariadb.Log // the last log that ShipStopped copied
}

// Active reports whether the shipper has found logs to copy.
func (s *Shipper) Active() bool { return s.open != "" }

// Ship copies what is new, including the log that is still open.
func (s *Shipper) Ship(ctx context.Context, r *archive.Repository, c *mariadb.Conn) error {
	until := time.Now().UTC()
	info, err := c.Info(ctx)
	if err != nil || info.Logs == "" {
		return err
	}

	if info.Following {
		until = until.Add(-info.Lag - time.Second) // the lag is in whole seconds
	} else if info.Replica || info.Closed {
		until = time.Time{} // it does not know what it has missed
	}

	files, err := c.Logs(ctx)
	if err != nil {
		return err
	}

	s.remember(info)
	return s.shipFiles(ctx, r, info, files, until)
}

func (s *Shipper) shipFiles(ctx context.Context, r *archive.Repository, info mariadb.Info, files []mariadb.Log, until time.Time) error {
	logs, err := s.wanted(ctx, info, files)
	if err != nil {
		return err
	}

	for i, f := range files[len(files)-len(logs):] {
		l := logs[i]
		l.Until = until
		l.Filter = info.Filters.Log

		if i+1 < len(logs) {
			// A replica or a replaced primary may have been behind when it closed the log.
			l.Next = logs[i+1].Key
			l.Until = logs[i+1].Created
			if info.Replica || info.Closed {
				l.Until = time.Time{}
			}
		}

		if err := l.ship(ctx, r, filepath.Join(info.Logs, f.Name), f.Size, l.Key == s.Mend); err != nil {
			return fmt.Errorf("copy %s: %w", f.Name, err)
		}

		s.open = l.Key
	}

	return nil
}

// wanted picks which of the server's binary logs, listed in files, to copy to the repository, and
// returns their records. It picks all logs since the one that was open at the previous copy, or
// else since the first log that a backup needs.
func (s *Shipper) wanted(ctx context.Context, info mariadb.Info, files []mariadb.Log) (logs []*Log, err error) {
	local := Index{}
	for _, f := range slices.Backward(files) {
		l, err := Describe(filepath.Join(info.Logs, f.Name), info.Timeline, info.ServerID)
		if err != nil && len(logs) == 0 {
			return nil, err
		}
		if err != nil {
			break // purged or broken: a gap, and the logs after it still count
		}

		logs = slices.Insert(logs, 0, l)
		local[l.Key] = l

		if l.Key == s.open {
			return logs, nil
		}
	}

	backups, err := s.Backups(ctx)
	first := max(len(logs)-1, 0)
	for _, at := range backups {
		for _, l := range local.starts(at) {
			first = min(first, slices.Index(logs, l))
		}
		if len(local.starts(at)) == 0 && (at.Primary == info.ServerID || strings.HasPrefix(at.Log, info.Timeline+"/")) {
			first = 0 // the backup is older than every log that the server still has
		}
	}

	return logs[first:], err
}

// maxMerged is the largest size, in bytes, of a piece that addPiece makes by merging.
const maxMerged = 16 << 20

func (l *Log) ship(ctx context.Context, r *archive.Repository, path string, size int64, mend bool) error {
	var old Log
	if err := r.GetRecord(ctx, l.record(), &old); err != nil && !errors.Is(err, fs.ErrNotExist) && !archive.Damaged(err) {
		return err
	}

	if mend && archive.Damaged(old.Check(ctx, r, nil)) {
		old.Pieces = nil
		old.Next = ""
	}

	if old.Next != "" {
		return nil
	}

	if old.Filter.Name() != "" { // a filter changes only with a restart, which begins a new log; the format changes at any time
		old.Filter.Statements = old.Filter.Statements || l.Filter.Statements
		l.Filter = old.Filter
	}

	if l.Until.IsZero() || l.Until.Before(old.Until) && old.Until.Before(time.Now()) { // only a clock that was set back lowers it
		l.Until = old.Until
	}

	// A copy of the repository may take only encrypted files, and a log is of no use without its first pieces.
	if slices.ContainsFunc(old.Pieces, func(p Piece) bool { return r.WouldEncrypt(p.File) }) {
		old.Pieces = nil
	}

	// Crash recovery may have cut transactions off the log.
	l.Pieces = slices.DeleteFunc(slices.Clone(old.Pieces), func(p Piece) bool { return p.End > size })
	if l.size() < size {
		if err := l.addPiece(ctx, r, path, size); err != nil {
			return err
		}
	}

	if err := r.PutRecord(ctx, l.record(), l); err != nil || slices.Equal(l.Pieces, old.Pieces) {
		return err
	}

	files, err := r.List(ctx, l.folder())
	for _, f := range files {
		if f.Name != l.record() && !slices.ContainsFunc(l.Pieces, func(p Piece) bool { return p.Name == f.Name }) {
			err = errors.Join(err, r.Remove(ctx, f.Name))
		}
	}

	return err
}

// addPiece stores the log up to offset end. It merges the small preceding pieces into the new piece, so a log has a few
// dozen pieces and not one for every ten seconds.
func (l *Log) addPiece(ctx context.Context, r *archive.Repository, path string, end int64) error {
	for _, last := range slices.Backward(l.Pieces) {
		if last.End-last.Start > 2*(end-last.End) || end-last.Start > maxMerged {
			break
		}
		l.Pieces = l.Pieces[:len(l.Pieces)-1]
	}

	f, err := os.Open(path)
	if err != nil {
		return err
	}
	defer f.Close()

	p := Piece{Start: l.size(), End: end}
	p.File, err = r.Write(ctx, fmt.Sprintf("%s/%012d-%012d", l.folder(), p.Start, end), func(w io.Writer) error {
		_, err := io.CopyN(w, io.NewSectionReader(f, p.Start, end-p.Start), end-p.Start)
		return err
	})

	l.Pieces = append(l.Pieces, p)
	return err
}
