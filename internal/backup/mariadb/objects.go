package mariadb

import (
	"context"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/backup/archive"
)

// A statement runs in the SQL mode, collation and time zone that its object was created in.
type statement struct {
	Settings string       `json:"settings,omitempty"` // for SET
	Text     archive.Text `json:"text"`
}

func plain(format string, values ...any) statement {
	return statement{Text: archive.Text(fmt.Sprintf(format, values...))}
}

// An object is a trigger, routine, view or event. RENAME TABLE can't take those to another database.
type object struct {
	kind, name string
	create     statement
}

func (o object) drop() statement { return plain("DROP %s IF EXISTS %s", o.kind, quote(o.name)) }

// objects lists those of a database, in an order in which they can be created. With a table it lists only its triggers.
func (c *Conn) objects(ctx context.Context, database, table string) (all []object, err error) {
	db := literal(database)
	triggers := "SELECT 'TRIGGER' kind, trigger_name name FROM information_schema.triggers WHERE event_object_schema=" + db
	queries := []string{triggers + " AND event_object_table=" + literal(table) + " ORDER BY action_order"}
	if table == "" {
		queries = []string{
			triggers + " ORDER BY action_order",
			"SELECT routine_type kind, routine_name name FROM information_schema.routines WHERE BINARY routine_schema=" + db + " ORDER BY 1, 2",
			"SELECT 'VIEW' kind, table_name name FROM information_schema.views WHERE table_schema=" + db + " ORDER BY 2",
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
			all = append(all, o)
		}
	}
	return viewsInOrder(database, all), nil
}

func (c *Conn) object(ctx context.Context, database, kind, name string) (object, error) {
	r, err := c.row(ctx, "SHOW CREATE "+kind+" "+quote(database, name))
	text := r["create "+strings.ToLower(kind)] + r["sql original statement"]
	if kind == "EVENT" { // a backup from a replica has the primary's events switched off
		text = strings.Replace(text, " PRESERVE DISABLE ON SLAVE ", " PRESERVE ENABLE ", 1)
	}
	settings := "sql_mode=" + literal(r["sql_mode"]) + ", collation_connection=" + literal(r["collation_connection"])
	if zone := r["time_zone"]; zone != "" {
		settings += ", time_zone=" + literal(zone)
	}
	return object{kind, name, statement{settings, archive.Text(text)}}, err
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
			if o.kind == "VIEW" && other.kind == "VIEW" && strings.Contains(string(o.create.Text), quote(database, other.name)) {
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

// A foreignKey leads from a child table to its parent.
type foreignKey struct {
	name          string
	child, parent Table
	columns, rest string // the definition before and after the parent's name
}

func (c *Conn) foreignKeys(ctx context.Context) (all []foreignKey, err error) {
	list := func(column string) string {
		return "GROUP_CONCAT('`', REPLACE(" + column + ", '`', '``'), '`' ORDER BY ordinal_position)"
	}
	rows, err := c.rows(ctx, `SELECT k.constraint_name name, k.table_schema db, k.table_name child, k.referenced_table_schema parent_db,
		k.referenced_table_name parent, update_rule, delete_rule, `+list("column_name")+" own, "+list("referenced_column_name")+` theirs
		FROM information_schema.key_column_usage k JOIN information_schema.referential_constraints r
		ON BINARY r.constraint_schema=k.table_schema AND BINARY r.table_name=k.table_name AND r.constraint_name=k.constraint_name
		WHERE k.referenced_table_name IS NOT NULL GROUP BY 1, BINARY k.table_schema, BINARY k.table_name`)
	for _, r := range rows {
		rest := "(" + r["theirs"] + ")"
		for _, action := range []string{"delete", "update"} {
			if rule := r[action+"_rule"]; rule != "RESTRICT" { // the default
				rest += " ON " + action + " " + rule
			}
		}
		all = append(all, foreignKey{r["name"], Table{Database: r["db"], Name: r["child"]}, Table{Database: r["parent_db"], Name: r["parent"]}, r["own"], rest})
	}
	return all, err
}

func (k foreignKey) drop() statement {
	return plain("ALTER TABLE IF EXISTS %s DROP FOREIGN KEY IF EXISTS %s", k.child.quoted(), quote(k.name))
}

func (k foreignKey) add() statement {
	return plain("ALTER TABLE IF EXISTS %s ADD CONSTRAINT %s FOREIGN KEY (%s) REFERENCES %s %s", k.child.quoted(), quote(k.name), k.columns, k.parent.quoted(), k.rest)
}
