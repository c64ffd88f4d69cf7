package binlog

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
)

// A Replay is a sequence of local binary log files, cut off at the requested time.
type Replay struct {
	Files        []string
	Offset       int64 // of the first transaction, in the first file
	Transactions int
	Unrepeatable *Unrepeatable // the first such statement that touches the wanted database
}

// Fetch downloads the binary logs of p into a folder. If the time limit (to) is not zero, it cuts them before the first
// transaction after the limit. database names the database to restore, or is "" for all.
func (p Path) Fetch(
	ctx context.Context, r *archive.Repository, folder, database string, to time.Time, count tool.Counter,
) (Replay, error) {
	c := cutter{
		database: database,
		to:       to,
		from:     p.from,
		state:    parseHistory(""),
		want:     parseHistory(p.from.GTID),
		own:      p.Own(),
	}

	for i, l := range p.Logs {
		path := filepath.Join(folder, fmt.Sprintf("binlog.%06d", i))
		fetchErr := l.retry(ctx, r, func() error { return l.fetch(ctx, r, path, count) })
		if fetchErr != nil && !archive.Damaged(fetchErr) {
			return Replay{}, fetchErr
		}

		// A damaged log is still read up to the damage, because damage after the requested time does no harm.
		done, err := c.cut(path, i == 0)
		switch {
		case done && err == nil:
			return c.Replay, nil
		case fetchErr != nil:
			return Replay{}, fetchErr
		case err != nil:
			return Replay{}, fmt.Errorf("%s: %w", l.folder(), err)
		}
	}

	foundStart := c.own || c.Transactions > 0 || c.state.equal(c.want)
	if !foundStart {
		return Replay{}, fmt.Errorf("the primary's binary logs don't have the backup's position %s", p.from.GTID)
	}

	return c.Replay, nil
}

// Check compares a log's pieces with their hashes.
func (l *Log) Check(ctx context.Context, r *archive.Repository, count tool.Counter) error {
	return l.retry(ctx, r, func() error {
		for _, p := range l.Pieces {
			if err := r.Check(ctx, p.File, count); err != nil {
				return err
			}
		}
		return nil
	})
}

// retry calls read, which reads the log's pieces from the repository. If that fails because the
// server that uploads the log has merged pieces meanwhile, retry reloads the list of pieces and
// calls read again.
func (l *Log) retry(ctx context.Context, r *archive.Repository, read func() error) error {
	for {
		readErr := read()
		damage, damaged := errors.AsType[*archive.DamageError](readErr)
		if !damaged {
			return readErr
		}

		var current Log
		if err := r.GetRecord(ctx, l.record(), &current); err != nil {
			return readErr
		}

		// If the record still lists the same piece, the damage is real.
		unchanged := func(p Piece) bool { return p.Name == damage.Name && slices.Contains(l.Pieces, p) }
		if slices.ContainsFunc(current.Pieces, unchanged) {
			return readErr
		}

		l.Pieces = current.Pieces
	}
}

// fetch joins the log's pieces into the file at path. After an error, the file holds the pieces before the failed one.
func (l *Log) fetch(ctx context.Context, r *archive.Repository, path string, count tool.Counter) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()

	appendPiece := func(in io.Reader) error {
		_, err := io.Copy(f, in)
		return err
	}

	for _, p := range l.Pieces {
		if err := r.Read(ctx, p.File, count, appendPiece); err != nil {
			// Fetch may still use the file, so no byte of the failed piece may stay.
			if truncateErr := f.Truncate(p.Start); truncateErr != nil {
				return truncateErr
			}
			return err
		}
	}

	return f.Close()
}

// A cutter finds the first and the last transaction to replay.
type cutter struct {
	Replay
	from     Position
	own      bool    // the logs are those of the backup's server, so from.Offset applies
	state    history // the GTIDs up to the last skipped event
	want     history // the GTIDs that the backup contains
	to       time.Time
	database string
}

// isAfterBackup reports whether the event e comes after the backup's position. first is true in the first log.
func (c *cutter) isAfterBackup(e event, first bool) bool {
	switch {
	case c.Transactions > 0:
		return true
	case c.own:
		return !first || e.offset >= c.from.Offset
	default:
		// A replica's offset means nothing in its primary's logs, so the GTIDs decide.
		return c.state.equal(c.want)
	}
}

// cut adds a log file to the replay. If the file has a transaction after the requested time, cut truncates it there and
// reports done.
func (c *cutter) cut(path string, first bool) (done bool, err error) {
	incident := false
	before := c.Transactions

	end, err := scan(path, func(e event) bool {
		if !c.isAfterBackup(e, first) {
			c.state.add(e)
			return true
		}

		if c.Transactions > 0 && c.Unrepeatable == nil {
			if u, found := e.unrepeatable(); found && u.Touches(c.database) {
				c.Unrepeatable = &u
			}
		}

		// The replay can end only where a transaction begins, or at an incident.
		if !e.begins() && e.kind != incidentEvent {
			return true
		}

		done = !c.to.IsZero() && e.committed().After(c.to)
		incident = e.kind == incidentEvent
		if done || incident {
			return false
		}

		c.Transactions++
		if c.Transactions == 1 {
			c.Offset = e.offset
		}

		return true
	})

	switch {
	case done:
		err = os.Truncate(path, end)
	case incident:
		err = fmt.Errorf("the server lost changes at offset %d: restore to an earlier time", end)
	case errors.Is(err, io.ErrUnexpectedEOF):
		// The server crashed while it wrote an event. The replay rolls the unfinished transaction back.
		err = os.Truncate(path, end)
	}

	if c.Transactions > before {
		c.Files = append(c.Files, path)
	}

	return done, err
}
