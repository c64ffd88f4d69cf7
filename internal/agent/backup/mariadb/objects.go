package mariadb

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A statement is SQL text with the session settings to run it in. For a trigger, routine, view or
// event, the settings are the SQL mode, collation and time zone that it was created in.
type statement struct {
	Settings string       `json:"settings,omitempty"` // for SET
	Text     archive.Text `json:"text"`
}

// plain formats a statement that runs with an empty SQL mode.
func plain(format string, values ...any) statement {
	return statement{Text: archive.Text(fmt.Sprintf(format, values...))}
}

// set returns the statement that gives the session the settings of s.
func (s statement) set() string {
	return "SET " + cmp.Or(s.Settings, "sql_mode='', collation_connection='utf8mb4_general_ci'")
}

// exact returns a statement that runs with the same time zone and SQL mode as our own sessions.
func exact(text string) statement {
	return statement{Settings: exactValues + ", collation_connection='utf8mb4_general_ci'", Text: archive.Text(text)}
}

// The kinds of object that need special handling, as SQL spells them.
const (
	kindTrigger = "TRIGGER"
	kindView    = "VIEW"
	kindEvent   = "EVENT"
)

// An object is a trigger, routine, view or event. RENAME TABLE can't take an object to another database.
type object struct {
	kind, name string
	table      string // of a trigger
	create     statement
	reads      string // of a view: its definition, in which each table is named with its database
}

func (o object) drop() statement {
	return plain("DROP %s IF EXISTS %s", o.kind, sqlconn.QuoteName(o.name))
}

// objects lists the triggers, routines, views and events of a database, in an order in which they can be created. If
// table is set, it lists only that table's triggers.
func (c *Conn) objects(ctx context.Context, database, table string) (all []object, err error) {
	db := sqlconn.QuoteString(database)
	triggers := "SELECT 'TRIGGER' kind, trigger_name name, event_object_table FROM information_schema.triggers" +
		" WHERE event_object_schema=" + db

	queries := []string{triggers + " AND event_object_table=" + sqlconn.QuoteString(table) + " ORDER BY action_order"}
	if table == "" {
		queries = []string{
			triggers + " ORDER BY action_order",
			"SELECT routine_type kind, routine_name name FROM information_schema.routines" +
				" WHERE BINARY routine_schema=" + db + " ORDER BY 1, 2",
			"SELECT 'VIEW' kind, table_name name FROM information_schema.views" +
				" WHERE table_schema=" + db + " ORDER BY 2",
			"SELECT 'EVENT' kind, event_name name FROM information_schema.events WHERE BINARY event_schema=" + db,
		}
	}

	// From another database, SHOW CREATE VIEW names each table with its database.
	if err := c.exec(ctx, "USE information_schema"); err != nil {
		return nil, err
	}

	for _, query := range queries {
		rows, err := c.rows(ctx, query)
		if err != nil {
			return nil, err
		}

		for _, r := range rows {
			o, err := c.object(ctx, database, r["kind"], r["name"])
			if err != nil {
				return nil, err
			}

			o.table = r["event_object_table"]
			all = append(all, o)
		}
	}

	if err := c.localViews(ctx, database, all); err != nil {
		return nil, err
	}

	return viewsInOrder(database, all), nil
}

// localViews rereads the views among the given objects with their database as the current one, so
// that the server omits the database's name from their definitions where it can. A replica may have
// another name for the database.
func (c *Conn) localViews(ctx context.Context, database string, all []object) error {
	for i, o := range all {
		if o.kind != kindView {
			continue
		}

		if err := c.exec(ctx, "USE "+sqlconn.QuoteName(database)); err != nil {
			return err
		}

		local, err := c.object(ctx, database, o.kind, o.name)
		if err != nil {
			return err
		}

		// viewsInOrder needs the first definition, which has the full names.
		local.reads = string(o.create.Text)
		all[i] = local
	}

	return nil
}

// object reads the definition of one object, with the settings that the object was created in.
func (c *Conn) object(ctx context.Context, database, kind, name string) (object, error) {
	r, err := c.row(ctx, "SHOW CREATE "+kind+" "+sqlconn.QuoteName(database, name))
	if kind == kindTrigger && damaged(err) {
		// SHOW has to open the trigger's table, so the definition is put together from information_schema instead.
		head := sqlconn.QuoteString("CREATE TRIGGER " + sqlconn.QuoteName(name))
		r, err = c.row(ctx, "SELECT sql_mode, collation_connection, "+
			"CONCAT_WS(' ', "+head+", action_timing, event_manipulation, "+
			"CONCAT('ON `', REPLACE(event_object_table, '`', '``'), '` FOR EACH ROW'), action_statement) "+
			"`create trigger` FROM information_schema.triggers "+
			"WHERE trigger_schema="+sqlconn.QuoteString(database)+" AND trigger_name="+sqlconn.QuoteString(name))
	}

	// The row has only one of these two columns.
	text := r["create "+strings.ToLower(kind)] + r["sql original statement"]

	settings := "sql_mode=" + sqlconn.QuoteString(r["sql_mode"]) +
		", collation_connection=" + sqlconn.QuoteString(r["collation_connection"])
	if zone := r["time_zone"]; zone != "" {
		settings += ", time_zone=" + sqlconn.QuoteString(zone)
	}

	return object{kind: kind, name: name, create: statement{Settings: settings, Text: archive.Text(text)}}, err
}

// viewsInOrder puts each view after the views that it reads.
func viewsInOrder(database string, all []object) (sorted []object) {
	placed := map[object]bool{}
	var place func(object)
	place = func(o object) {
		if placed[o] {
			return
		}
		placed[o] = true

		for _, other := range all {
			bothViews := o.kind == kindView && other.kind == kindView
			if bothViews && strings.Contains(o.reads, sqlconn.QuoteName(database, other.name)) {
				place(other)
			}
		}

		sorted = append(sorted, o)
	}

	for _, o := range all {
		place(o)
	}

	return sorted
}
