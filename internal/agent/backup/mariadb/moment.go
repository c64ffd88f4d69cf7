package mariadb

import (
	"context"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Moment describes the server at the instant that a backup captures: the time, the binary log
// position and the tables.
type Moment struct {
	Time   time.Time
	Log    string // the binary log that was open; "" without one
	Offset int64
	GTID   string
	Tables []Table

	definitions map[string]definition // by Table.file
}

// A definition identifies a version of a table's .frm file. It changes with every ALTER, RENAME or DROP of the table.
// MySQL has no such file, so all its definitions are the zero value.
type definition struct {
	inode   uint64
	changed unix.Timespec
}

func definitionOf(data string, t Table) definition {
	var stat unix.Stat_t
	_ = unix.Stat(filepath.Join(data, t.file+".frm"), &stat) // a dropped table has the zero value
	return definition{stat.Ino, stat.Ctim}
}

// lockBudget limits how long the site waits while tables without transactions are read.
const lockBudget = time.Second

// freeze runs while commits are blocked. It opens the snapshot in which Moment.note later checksums the
// InnoDB tables. Other engines have no snapshots, so freeze checksums their tables at once.
func (m *Moment) freeze(ctx context.Context, c *Conn, data string, excluded []string) error {
	m.Time = time.Now()
	m.definitions = map[string]definition{}

	err := c.exec(ctx, "SET lock_wait_timeout=0", "SET TRANSACTION ISOLATION LEVEL REPEATABLE READ",
		"START TRANSACTION WITH CONSISTENT SNAPSHOT, READ ONLY", "SAVEPOINT moment")
	if err != nil {
		return err
	}

	if err := m.notePosition(ctx, c); err != nil {
		return err
	}

	if m.Tables, err = c.storedTables(ctx); err != nil {
		return err
	}

	end := time.Now().Add(lockBudget)
	for i := range m.Tables {
		t := &m.Tables[i]
		m.definitions[t.file] = definitionOf(data, *t)

		switch {
		case slices.Contains(excluded, t.file):
			t.Damaged = true
			t.Excluded = true
			t.Unnoted = "it has a corrupt page"
		case t.Type == "SEQUENCE":
			t.Unnoted = "a sequence has no snapshot"
		case t.Engine != "InnoDB" && t.Engine != "":
			if err := m.noteLocked(ctx, c, t, time.Until(end)); err != nil {
				return err
			}
		}
	}

	return c.exec(ctx, c.sql.session)
}

// notePosition reads the end of the binary logs, which is the snapshot's position while commits are blocked. MariaDB's
// Binlog_snapshot_position won't do: after a commit has waited for a replica across a rotation, it is an offset in the
// old log for a while.
func (m *Moment) notePosition(ctx context.Context, c *Conn) error {
	end, err := c.row(ctx, c.sql.logStatus)
	if err != nil {
		return err
	}

	gtids, err := c.row(ctx, c.sql.gtids)
	if err != nil {
		return err
	}

	m.Log = end["file"]
	m.Offset = end.Int("position")
	m.GTID = gtids["executed_gtid_set"]

	return nil
}

func (m *Moment) noteLocked(ctx context.Context, c *Conn, t *Table, left time.Duration) error {
	if left > 2*time.Millisecond {
		// Half of the time, so one big table leaves some for the others.
		if err := c.exec(ctx, c.sql.timeLimit(left/2)); err != nil {
			return err
		}
		if err := noteTable(ctx, c, c.measure, t); err != nil {
			return err
		}
	}

	if t.Sum == "" && !t.Damaged {
		t.Unnoted = t.Engine + " has no snapshots, and reading it would have blocked the site"
	}

	return nil
}

// note checksums the InnoDB tables as they were at the instant of the backup. It reads them in the transaction that
// Moment.freeze opened on c, so the site can keep writing. It reports each table to the progress callback count.
func (m *Moment) note(ctx context.Context, c *Conn, measure measureFunc, data string, count tool.Counter) error {
	for i := range m.Tables {
		if t := &m.Tables[i]; t.Sum == "" && t.Unnoted == "" {
			if err := noteTable(ctx, c, measure, t); err != nil {
				return err
			}
			if definitionOf(data, *t) != m.definitions[t.file] {
				t.altered()
			}
		}

		count(1)
	}

	// The server names no engine for a table that it can't open: a damaged one, or one that was being replaced.
	m.Tables = slices.DeleteFunc(m.Tables, func(t Table) bool { return t.Engine == "" && !t.Damaged })
	return c.exec(ctx, "ROLLBACK")
}

func (t *Table) altered() {
	t.Rows = 0
	t.Sum = ""
	t.Damaged = false
	t.Unnoted = "it was altered, renamed or dropped during the backup"
}

// A measureFunc returns a table with its row count and checksum.
type measureFunc func(context.Context, Table) (Table, error)

// releaseTable ends the snapshot's lock on the table that it has read, so an ALTER does not wait for all the others.
const releaseTable = "ROLLBACK TO SAVEPOINT moment"

func noteTable(ctx context.Context, c *Conn, measure measureFunc, t *Table) error {
	noted, err := measure(ctx, *t)
	switch {
	case sqlconn.IsServerError(err), gaveWay(err):
		t.Unnoted = err.Error()
		t.Damaged = damaged(err)
	case err != nil:
		return err
	default:
		*t = noted
	}

	return c.exec(ctx, c.sql.timeLimit(0), releaseTable)
}
