package mariadb

import (
	"context"
	"crypto/rand"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Transfer brings tables into a running server with plain SQL, so its replicas and binary logs
// follow. It keeps a journal, from which Recover cleans up after a crash.
type Transfer struct {
	Journal  string   `json:"-"` // the path of a file
	Live     *Conn    `json:"-"`
	Beside   bool     `json:"-"` // the loads are for Keep, not for Switch
	Replicas Replicas `json:"-"`
	Missing  []Table  `json:"-"` // tables that the backup lacks; the live tables of these names stay
	Salvage  string   `json:"-"` // a new folder for the files of damaged live tables
	Loads    []*Load  `json:"loads"`
}

// A Load is the restore of one database, or one table, into a running server. The tables are first copied to a staging
// database, from which they replace the live tables.
type Load struct {
	Database string      `json:"database"`
	Table    string      `json:"table,omitempty"`
	New      string      `json:"new"`             // the staging database
	Old      string      `json:"old"`             // the database that keeps the replaced tables
	After    []statement `json:"after,omitempty"` // to run once the tables are renamed
	Undo     []statement `json:"undo,omitempty"`  // to run if the tables are not renamed
	Route    Route       `json:"route,omitempty"`
	Names    []string    `json:"names,omitempty"` // Refilled: the tables
	Fill     []statement `json:"fill,omitempty"`  // Refilled: to run between the rename and After
	Close    []statement `json:"close,omitempty"` // Refilled: to run if Fill fails

	Tables   []Table `json:"-"`
	Damaged  []Table `json:"-"` // live tables whose files are in Transfer.Salvage, not in Old
	Replaced bool    `json:"-"` // Old holds something
	Problem  string  `json:"-"` // the tables were switched, but a statement of After failed

	Guessed []string `json:"-"` // events that are enabled, although the backup does not say whether they were

	options  string      // of CREATE DATABASE
	creates  []string    // the definition of each of Tables
	missing  []Table     // see Transfer.Missing
	objects  []object    // the triggers, routines, views and events to restore
	defaults []statement // set the column defaults that use a sequence
	released []string    // Refilled: the tables that Fill does not leave locked
}

// Databases lists the site's databases.
func (c *Conn) Databases(ctx context.Context) (all []string, err error) {
	query := "SELECT schema_name name FROM information_schema.schemata WHERE schema_name" + siteData + " ORDER BY 1"
	rows, err := c.rows(ctx, query)
	for _, r := range rows {
		if name := r["name"]; !wire.IsDroverDatabase(name) && !strings.HasPrefix(name, "#mysql50#") {
			all = append(all, name)
		}
	}

	return all, err
}

// CheckPrimary fails on a server that must not be written to.
func (c *Conn) CheckPrimary(ctx context.Context) error {
	r, err := c.row(ctx, "SELECT @@read_only+0 locked")
	if err != nil {
		return err
	}

	info, err := c.Info(ctx)
	if err != nil {
		return err
	}

	readOnly := r["locked"] != "0"
	onlyReplica := info.Replica && info.Replicas == 0
	if readOnly || onlyReplica {
		return fmt.Errorf("the %s on this machine is a replica or read-only: run the restore on the primary",
			c.version.Flavor)
	}

	return nil
}

// Stage copies a database, or one of its tables, into a new database of the live server, and compares the copy.
func (t *Transfer) Stage(
	ctx context.Context, from *Conn, database, table string, begin func(rows int64) tool.Counter,
) error {
	name := stamp()
	l := &Load{
		Database: database,
		Table:    table,
		New:      wire.NewPrefix + name,
		Old:      wire.OldPrefix + name,
		missing:  t.Missing,
	}
	if t.Beside {
		l.New = wire.CopyPrefix + name
	}

	rows, err := l.read(ctx, from)
	if err != nil {
		return err
	}

	if err := l.unparkEvents(ctx, from, t.Live); err != nil {
		return fmt.Errorf("read the events of %q: %w", database, err)
	}

	if err := t.checkServer(ctx, from, l); err != nil {
		return err
	}

	l.Route, err = t.route(ctx, l)
	if err != nil {
		return err
	}

	// The journal names the staging database before it exists, so a crash leaves nothing that Recover can't find.
	t.Loads = append(t.Loads, l)
	if err := archive.SaveRecord(t.Journal, t); err != nil {
		return err
	}

	if err := l.setUpSession(ctx, t.Live); err != nil {
		return err
	}

	staging := sqlconn.QuoteName(l.New)
	if err := t.Live.exec(ctx, "CREATE DATABASE "+staging+l.options, "USE "+staging); err != nil {
		return err
	}

	count := begin(rows)
	if err := l.copyTables(ctx, from, t.Live, count); err != nil {
		return err
	}

	if l.Route == Refilled {
		return l.checkRoom(ctx, from, t.Live)
	}

	return nil
}

// copyTables creates and fills the tables in the staging database, which must be the current database of live. It then
// compares the copies with the originals' checksums.
func (l *Load) copyTables(ctx context.Context, from, live *Conn, count tool.Counter) error {
	var copies []Table
	for i, table := range l.Tables {
		if err := l.create(ctx, live, i); err != nil {
			return fmt.Errorf("copy table %q: %w", table, err)
		}

		if !table.stored() {
			continue
		}

		if err := copyRows(ctx, from, live, table, count); err != nil {
			return fmt.Errorf("copy table %q: %w", table, err)
		}

		table.Database = l.New
		copies = append(copies, table)
	}

	if err := live.Compare(ctx, copies, func(int64) {}); err != nil {
		// The error is not wrapped, because the backup is not to blame for this mismatch.
		return fmt.Errorf("check the copy in the running server: %v", err)
	}

	return nil
}

// stamp returns a unique suffix, with the time, for the name of a database that a restore creates.
func stamp() string {
	return time.Now().Format("20060102_150405_") + strings.ToLower(rand.Text()[:4])
}

// read reads the tables to restore from the throw-away server into l, with their definitions and
// the triggers, routines, views and events. It returns the total number of rows.
func (l *Load) read(ctx context.Context, from *Conn) (rows int64, err error) {
	r, err := from.row(ctx, "SELECT default_collation_name c FROM information_schema.schemata"+
		" WHERE schema_name"+siteData+" AND schema_name="+sqlconn.QuoteString(l.Database))
	if err != nil {
		return 0, err
	}

	l.Tables, err = l.tablesIn(ctx, from)
	if err != nil {
		return 0, err
	}

	const advice = "at that point: check the name, or go back further with --to or an ID"
	if r == nil {
		return 0, fmt.Errorf("the site had no database %q %s", l.Database, advice)
	}
	if l.Table != "" && len(l.Tables) == 0 {
		return 0, fmt.Errorf("database %q had no table %q %s", l.Database, l.Table, advice)
	}

	for i, t := range l.Tables {
		create, err := l.definition(ctx, from, t)
		if err != nil {
			return 0, fmt.Errorf("read table %q: %w", t, err)
		}
		l.creates = append(l.creates, create)

		if t.stored() {
			// A replay may have changed the table, so the backup's checksum can't be used to check the copy.
			t.typed = true
			l.Tables[i], err = from.measure(ctx, t)
			if err != nil {
				return 0, fmt.Errorf("read table %q: %w", t, err)
			}
			rows += l.Tables[i].Rows
		}
	}

	l.options = " COLLATE " + sqlconn.QuoteName(r["c"])
	l.objects, err = l.objectsIn(ctx, from)
	return rows, err
}

// tablesIn lists the tables of the server c that the load covers.
func (l *Load) tablesIn(ctx context.Context, c *Conn) ([]Table, error) {
	all, err := c.tables(ctx, "table_schema="+sqlconn.QuoteString(l.Database))
	return slices.DeleteFunc(all, func(t Table) bool { return !l.covers(t) }), err
}

// objectsIn lists the objects that the load replaces. A table that stays keeps its triggers.
func (l *Load) objectsIn(ctx context.Context, c *Conn) ([]object, error) {
	all, err := c.objects(ctx, l.Database, l.Table)
	if err != nil {
		return nil, err
	}

	for _, t := range l.missing {
		if t.Database != l.Database {
			continue
		}

		triggers, err := c.objects(ctx, t.Database, t.Name)
		if err != nil {
			return nil, err
		}

		all = slices.DeleteFunc(all, func(o object) bool { return slices.Contains(triggers, o) })
	}

	return all, nil
}

// covers reports whether this restore replaces the live table t.
func (l *Load) covers(t Table) bool {
	missing := slices.ContainsFunc(l.missing, func(m Table) bool {
		return m.Database == t.Database && m.Name == t.Name
	})
	requested := t.Database == l.Database && (l.Table == "" || t.Name == l.Table)

	return requested && !missing
}
