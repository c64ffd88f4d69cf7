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

// dumpOptions keep mariadb-dump from blocking writers.
var dumpOptions = []string{
	"--single-transaction", "--hex-blob", "--max-allowed-packet=1G",
	"--default-character-set=utf8mb4", "--ignore-table=mysql.gtid_slave_pos",
}

// Dump writes all data of the local server to w as SQL. Unlike Fetch, it accepts data that a load would change.
func (c *Cloner) Dump(ctx context.Context, w io.Writer) (Image, error) {
	var image Image
	err := c.dump(ctx, c.Local, &image, w)
	return image, err
}

// dump writes all data of s to w as SQL, and describes it in i.
func (c *Cloner) dump(ctx context.Context, s *Server, i *Image, w io.Writer) (err error) {
	c.Meter.Begin("copying "+s.ServerName, 0, progress.Bytes)
	if err := s.checkSelectLimit(ctx); err != nil {
		return err
	}

	if i.manifest.Scope, err = s.Scope(ctx); err != nil {
		return err
	}

	if i.lockedRows, err = newSpool(c.Folder); err != nil {
		return err
	}
	defer i.lockedRows.close()

	buffer := bufio.NewWriter(w)
	defer func() { err = cmp.Or(buffer.Flush(), err) }() // a dump program reports a full disk only as a broken pipe

	w = io.MultiWriter(buffer, c.Meter)
	err = s.dialect().dump(ctx, c, s, i, w)
	if !errors.Is(err, session.ErrNoPosition) {
		return err
	}

	if err := s.Do(ctx, "begin a new binary log", "FLUSH LOCAL BINARY LOGS"); err != nil {
		return err
	}

	return s.dialect().dump(ctx, c, s, i, w)
}

// dump writes accounts, definitions, rows, and last the triggers.
func (mariaDB) dump(ctx context.Context, c *Cloner, s *Server, i *Image, w io.Writer) error {
	strays, err := s.Column(ctx, "flag", "SELECT CONCAT('--ignore-database=', schema_name) flag FROM information_schema.schemata WHERE schema_name LIKE '#mysql50#%'")
	if err != nil {
		return err
	}

	all := append(strays, "--all-databases", "--ignore-database=mysql", "--no-data")
	part := func(w io.Writer, options ...string) error {
		return s.RunClient(ctx, nil, w, "mariadb-dump", slices.Concat(dumpOptions, options)...)
	}

	err = s.withSession(ctx, func(reader *Server) error {
		tables, err := c.snapshot(ctx, s, reader, i, func() (err error) {
			i.Position, err = reader.snapshotPosition(ctx)
			return err
		})
		if err != nil {
			return err
		}

		if err := reader.writeDefiners(ctx, w, "IDENTIFIED VIA unix_socket"); err != nil {
			return err
		}

		if err := part(w, "--databases", "mysql", "--events"); err != nil { // its tables hold the routines and events too
			return err
		}

		err = c.dumpTables(ctx, s, w, func(w io.Writer) error {
			return part(w, append(all, "--skip-triggers")...)
		})
		if err != nil {
			return err
		}

		if err := i.lockedRows.copyTo(w); err != nil {
			return err
		}

		return reader.writeRows(ctx, w, tables, i)
	})
	if err != nil {
		return err
	}

	return part(w, append(all, "--no-create-info", "--no-create-db")...)
}

// snapshot begins a consistent snapshot in reader, a session with s, and returns the tables that the snapshot covers.
// Engines such as MyISAM, Aria and MEMORY have no snapshots, so their tables are locked first, until their rows are
// copied to i.lockedRows. snapshot calls begun before it copies them.
func (c *Cloner) snapshot(ctx context.Context, s, reader *Server, i *Image, begun func() error) (covered []sqlconn.Row, err error) {
	err = s.withSession(ctx, func(locker *Server) error {
		_, locked, err := reader.tables(ctx)
		if err != nil {
			return err
		}

		if err := locker.lockTables(ctx, locked, s.Writable); err != nil {
			return err
		}

		if i.lacksXA, err = reader.watchXA(ctx, func() error { return reader.beginSnapshot(ctx) }); err != nil {
			return err
		}

		if i.lacksXA && i.exact {
			return fmt.Errorf("%s %w", s.ServerName, errPrepared)
		}
		if len(locked) > 0 && s.Writable {
			c.Notify("Writes to the tables that are not InnoDB wait while they are copied.")
		}

		var now []sqlconn.Row
		if covered, now, err = reader.tables(ctx); err != nil {
			return err
		}

		if !slices.EqualFunc(locked, now, maps.Equal) {
			return errors.New("a table was created or dropped as the copy began")
		}

		if err := begun(); err != nil {
			return err
		}

		if err := i.manifest.ReadDefinitions(ctx, reader.Session); err != nil {
			return err
		}

		return i.lockedRows.fill(func(w io.Writer) error { return locker.writeRows(ctx, w, locked, i) })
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
