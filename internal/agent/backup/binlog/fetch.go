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
	Unrepeatable *Unrepeatable // the first that touches the wanted database
}

// Fetch downloads the binary logs of p into a folder. If the time limit (to) is not zero, it cuts them before the first
// transaction later than that. database names the database to restore, or is "" for all.
func (p Path) Fetch(ctx context.Context, r *archive.Repository, folder, database string, to time.Time, count tool.Counter) (Replay, error) {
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
		fetched := l.retry(ctx, r, func() error { return l.fetch(ctx, r, path, count) })
		if fetched != nil && !archive.Damaged(fetched) {
			return Replay{}, fetched
		}

		// Damage after the wanted time does no harm.
		switch done, err := c.cut(path, i == 0); {
		case done && err == nil:
			return c.Replay, nil
		case fetched != nil:
			return Replay{}, fetched
		case err != nil:
			return Replay{}, fmt.Errorf("%s: %w", l.folder(), err)
		}
	}

	if !c.own && c.Transactions == 0 && !c.state.equal(c.want) {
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
		var now Log
		err := read()
		damage, damaged := errors.AsType[*archive.DamageError](err)
		unchanged := func(p Piece) bool { return p.Name == damage.Name && slices.Contains(l.Pieces, p) }
		if !damaged || r.GetRecord(ctx, l.record(), &now) != nil || slices.ContainsFunc(now.Pieces, unchanged) {
			return err
		}

		l.Pieces = now.Pieces
	}
}

// fetch joins the log's pieces into the file at path. After an error, the file holds the pieces before the failed one.
func (l *Log) fetch(ctx context.Context, r *archive.Repository, path string, count tool.Counter) error {
	f, err := os.Create(path)
	if err != nil {
		return err
	}
	defer f.Close()

	for _, p := range l.Pieces {
		if err := r.Read(ctx, p.File, count, func(in io.Reader) error { _, err := io.Copy(f, in); return err }); err != nil {
			if cut := f.Truncate(p.Start); cut != nil {
				return cut
			}
			return err
		}
	}

	return f.Close()
}

// A cutter finds the first and the last transaction to replay.
type cutter struct {
	Replay
	from        Position
	own         bool // the logs are those of the backup's server, so from.Offset applies
	state, want history
	to          time.Time
	database    string
}

// cut adds a log file to the replay. If the file has a transaction after the requested time, cut truncates it there and
// reports done.
func (c *cutter) cut(path string, first bool) (done bool, err error) {
	incident := false
	before := c.Transactions

	end, err := scan(path, func(e event) bool {
		started := c.Transactions > 0 ||
			c.own && (!first || e.offset >= c.from.Offset) ||
			!c.own && c.state.equal(c.want)
		if !started {
			c.state.add(e)
		}

		if c.Transactions > 0 && c.Unrepeatable == nil {
			if u, found := e.unrepeatable(); found && u.Touches(c.database) {
				c.Unrepeatable = &u
			}
		}

		if !started || !e.begins() && e.kind != incidentEvent {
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
		err = os.Truncate(path, end) // the server crashed while writing; the replay rolls that transaction back
	}

	if c.Transactions > before {
		c.Files = append(c.Files, path)
	}

	return done, err
}
