package mariadb

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A foreignKey leads from a child table to its parent.
type foreignKey struct {
	name          string
	child, parent Table
	columns, rest string        // the definition before and after the parent's name
	indexes       []sqlconn.Row // of the child
	ifExists      string        // of the dialect
}

// foreignKeys lists the foreign keys of all databases, because a key may lead from one database to another.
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
			if rule := r[action+"_rule"]; rule != c.sql.defaultAction {
				rest += " ON " + action + " " + rule
			}
		}

		indexes, err := c.rows(ctx, "SELECT index_name, column_name FROM information_schema.statistics"+
			" WHERE seq_in_index=1 AND non_unique"+
			" AND table_schema="+sqlconn.QuoteString(r["db"])+" AND table_name="+sqlconn.QuoteString(r["child"]))
		if err != nil {
			return nil, err
		}

		all = append(all, foreignKey{
			name:     r["name"],
			child:    Table{Database: r["db"], Name: r["child"]},
			parent:   Table{Database: r["parent_db"], Name: r["parent"]},
			columns:  r["own"],
			rest:     rest,
			indexes:  indexes,
			ifExists: c.sql.ifExists,
		})
	}

	return all, err
}

// dropKeys drops the foreign keys of a database that holds copies of tables. The copies must neither block changes to
// live rows nor be deleted with them.
func (c *Conn) dropKeys(ctx context.Context, database string) error {
	keys, err := c.foreignKeys(ctx)
	if err != nil {
		return err
	}

	for _, k := range keys {
		if k.child.Database == database {
			if err := c.exec(ctx, string(k.drop().Text)); err != nil {
				return fmt.Errorf("drop a foreign key of %q: %w", k.child, err)
			}
		}
	}

	return nil
}

// keepIndexes returns statements that rename each index of the foreign key to the name that it
// already has. The server then no longer treats the index as automatically generated, and keeps it
// when the foreign key is added again.
func (k foreignKey) keepIndexes() (all []statement) {
	for _, r := range k.indexes {
		if strings.HasPrefix(k.columns, sqlconn.QuoteName(r["column_name"])) {
			all = append(all, plain("ALTER TABLE %s%s RENAME INDEX %s TO %[3]s",
				k.ifExists, k.child.quoted(), sqlconn.QuoteName(r["index_name"])))
		}
	}

	return all
}

func (k foreignKey) drop() statement {
	return plain("ALTER TABLE %s%s DROP FOREIGN KEY %s%s",
		k.ifExists, k.child.quoted(), k.ifExists, sqlconn.QuoteName(k.name))
}

func (k foreignKey) add() statement {
	return plain("ALTER TABLE %s%s ADD CONSTRAINT %s FOREIGN KEY (%s) REFERENCES %s %s",
		k.ifExists, k.child.quoted(), sqlconn.QuoteName(k.name), k.columns, k.parent.quoted(), k.rest)
}

// isIncoming reports whether k leads from a table that stays to a table that the load replaces.
func (l *Load) isIncoming(k foreignKey) bool { return !l.covers(k.child) && l.covers(k.parent) }

// isOutgoing reports whether k leads from a table that the load replaces to a table that stays.
func (l *Load) isOutgoing(k foreignKey) bool { return l.covers(k.child) && !l.covers(k.parent) }

// relink returns the statements that repair the foreign keys between renamed tables and other tables. A key follows its
// table when the table moves to another database.
func (l *Load) relink(keys []foreignKey) (all []statement) {
	for _, k := range keys {
		inStaging := k.child.Database == l.New && k.parent.Database == l.New
		parentNotRestored := l.Table != "" && k.parent.Name != l.Table

		switch {
		case l.isOutgoing(k):
			// The replaced rows in l.Old must not block changes to live rows.
			k.child.Database = l.Old
			all = append(all, k.drop())

		case l.isIncoming(k):
			// The key has followed the replaced table to l.Old, and must refer to the restored table instead.
			all = slices.Concat(all, k.keepIndexes(), []statement{k.drop(), k.add()})

		case l.Route == Refilled:
		// A refill creates its tables in the live database, so their keys are already right.

		case inStaging && parentNotRestored:
			// The restored table's key names a parent in the staging database, but the parent is a live table.
			k.child.Database = l.Database
			k.parent.Database = l.Database
			all = append(all, k.drop(), k.add())
		}
	}

	return all
}
