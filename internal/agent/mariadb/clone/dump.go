package clone

import (
	"bufio"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// maxRotations is how often a dump begins a new binary log to find its position. Once may not be enough: if a commit waits
// for a replica across the rotation, MariaDB then reports the new log's name with the old log's offset.
const maxRotations = 4

// Dump writes all data of the local server to w as SQL. Unlike Fetch, it accepts data that a load would change.
func (c *Cloner) Dump(ctx context.Context, w io.Writer) (Image, error) {
	var image Image
	err := c.dump(ctx, c.Local, &image, w)
	return image, err
}

// dump writes all data of s to w as SQL, and describes it in the image.
func (c *Cloner) dump(ctx context.Context, s *Server, image *Image, w io.Writer) (err error) {
	c.Meter.Begin("copying "+s.ServerName, 0, progress.Bytes)

	if err := s.checkSelectLimit(ctx); err != nil {
		return err
	}

	image.manifest.Scope, err = s.Scope(ctx)
	if err != nil {
		return err
	}

	image.lockedRows, err = newSpool(c.Folder)
	if err != nil {
		return err
	}
	defer image.lockedRows.close()

	// The writer's error wins, because a dump program reports a full disk only as a broken pipe.
	buffer := bufio.NewWriter(w)
	defer func() { err = cmp.Or(buffer.Flush(), err) }()

	out := io.MultiWriter(buffer, c.Meter)
	for rotations := 0; ; rotations++ {
		err = s.dialect().dump(ctx, c, s, image, out)
		if !errors.Is(err, session.ErrNoPosition) || rotations == maxRotations {
			return err
		}

		// A large event hides the position, and a new binary log leaves that event behind. The failed attempt has
		// written nothing.
		if err := s.Do(ctx, "begin a new binary log", "FLUSH LOCAL BINARY LOGS"); err != nil {
			return err
		}
	}
}

// snapshot begins a consistent snapshot in reader, a session with s, and returns the tables that the snapshot covers.
// It copies the rows of all other tables to image.lockedRows. It calls begun between these two steps.
func (c *Cloner) snapshot(
	ctx context.Context, s, reader *Server, image *Image, begun func() error,
) (covered []sqlconn.Row, err error) {
	err = s.withSession(ctx, func(locker *Server) error {
		// Engines such as MyISAM, Aria and MEMORY have no snapshots. Their tables are locked before the snapshot
		// begins, so that their rows match its position.
		_, locked, err := reader.tables(ctx)
		if err != nil {
			return err
		}
		if err := locker.lockTables(ctx, locked, s.Writable); err != nil {
			return err
		}

		image.lacksXA, err = reader.watchXA(ctx, func() error { return reader.beginSnapshot(ctx) })
		if err != nil {
			return err
		}
		if image.lacksXA && image.exact {
			return fmt.Errorf("%s %w", s.ServerName, errPrepared)
		}

		if len(locked) > 0 && s.Writable {
			c.Notify("Writes to the tables that are not InnoDB wait while they are copied.")
		}

		// A table that was created after the first listing could be neither locked nor covered.
		var uncovered []sqlconn.Row
		covered, uncovered, err = reader.tables(ctx)
		if err != nil {
			return err
		}
		if !slices.EqualFunc(locked, uncovered, maps.Equal) {
			return errors.New("a table was created or dropped as the copy began")
		}

		if err := begun(); err != nil {
			return err
		}
		if err := image.manifest.ReadDefinitions(ctx, reader.Session); err != nil {
			return err
		}

		// The rows belong after the definitions in the dump. They wait in a spool, so that the locks can end here.
		return image.lockedRows.fill(func(w io.Writer) error { return locker.writeRows(ctx, w, locked, image) })
	})

	return covered, err
}

// lockTables blocks writes to the tables until the session ends. It leaves the binary log on only if primary is set:
// the first session that opens a MEMORY table after a restart logs that the table is empty. A primary's replicas need
// that entry, but on a replica it would break replication.
func (s *Server) lockTables(ctx context.Context, tables []sqlconn.Row, primary bool) error {
	if len(tables) == 0 {
		return nil
	}

	var locks []string
	for _, t := range tables {
		locks = append(locks, tableName(t)+" READ")
	}

	// A machine that vanishes must not keep the locks for long.
	return s.Do(ctx, "lock the tables that are not InnoDB",
		fmt.Sprintf("%s; SET net_write_timeout=30, sql_log_bin=%t; LOCK TABLES %s",
			compare.Settings, primary, strings.Join(locks, ", ")))
}

// beginSnapshot starts a transaction with a consistent snapshot.
func (s *Server) beginSnapshot(ctx context.Context) error {
	return s.Exec(ctx, compare.Settings+"; SET net_write_timeout=3600, wait_timeout=3600; START TRANSACTION WITH CONSISTENT SNAPSHOT")
}
