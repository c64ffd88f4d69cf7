package mariadb

import (
	"cmp"
	"context"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// The two names of a marker table in the staging database, for a restore that refills the live
// tables instead of renaming new ones into place. The RENAME TABLE that moves the old tables away
// also renames the marker from the first name to the second, so Recover can see how far the restore
// got.
const (
	markerWaiting = "drover_waiting"
	markerFilling = "drover_filling" // dropped once the tables are full
)

const placeholderColumn = "drover_is_restoring_this_table"

// placeholder returns the statement that creates a dummy table. The table reserves the name, and the site's statements
// fail on it.
func (c *Conn) placeholder(name string) statement {
	return plain("CREATE %sTABLE %s (%s INT, CHECK (FALSE)) ENGINE=%s",
		c.sql.orReplace, name, placeholderColumn, cmp.Or(c.spareEngine, "MyISAM"))
}

// chooseEngine finds another engine for placeholders if MySQL has MyISAM disabled. InnoDB comes
// last, because it refuses a table that does not fit the foreign keys of other tables.
func (c *Conn) chooseEngine(ctx context.Context) error {
	r, err := c.row(ctx, "SHOW GLOBAL VARIABLES LIKE 'disabled_storage_engines'")
	disabled := strings.ToUpper(r["value"])

	for _, engine := range []string{"MYISAM", "MEMORY", "INNODB"} {
		c.spareEngine = engine
		if !strings.Contains(disabled, engine) {
			break
		}
	}

	return err
}

// planRefill has dummy tables stand in for the live tables, and replaces them under LOCK TABLES.
func (mariaDialect) planRefill(
	ctx context.Context, c *Conn, l *Load, live []Table, objects []object, keys []foreignKey,
) (renames []string, err error) {
	var locks []string
	var creates, inserts, addOwnKeys []statement
	for i, t := range l.Tables {
		staged := Table{Database: l.New, Name: t.Name, Type: t.Type}
		placeholder := sqlconn.QuoteName(l.New, fmt.Sprint(markerWaiting, i))

		columns, source, err := c.columns(ctx, staged)
		if err != nil {
			return nil, err
		}

		if err := c.exec(ctx, string(c.placeholder(placeholder).Text)); err != nil {
			return nil, err
		}

		renames = append(renames, placeholder+" TO "+t.quoted())
		locks = append(locks, t.quoted()+" WRITE")
		l.Names = append(l.Names, t.Name)
		l.Close = append(l.Close, c.placeholder(sqlconn.QuoteName(t.Name)))

		create, ownKeys := withoutOwnKeys(t, l.creates[i])
		creates = append(creates, exact(c.sql.lenient+"CREATE OR REPLACE "+create))
		addOwnKeys = append(addOwnKeys, ownKeys...)

		insert, names := insertInto(t, columns)
		if t.stored() {
			locks = append(locks, staged.quoted()+" READ")
			inserts = append(inserts, exact(insert+"SELECT "+names+" FROM "+source))
		}
	}

	// An INSERT also opens the tables whose foreign keys refer to its table, so these tables need locks too.
	for _, k := range keys {
		lock := k.child.quoted() + " READ"
		if l.isIncoming(k) && !slices.Contains(locks, lock) {
			locks = append(locks, lock)
		}
	}

	l.Fill = l.beginFill(live, objects)
	if len(locks) > 0 {
		lockTables := plain("LOCK TABLES %s", strings.Join(locks, ", "))

		// The replicas get placeholders first, or an old table's foreign keys could clash with a new table's.
		l.Fill = slices.Concat(l.Fill, []statement{lockTables}, l.Close, creates, inserts, addOwnKeys)
	}

	return renames, nil
}

// beginFill returns the first statements of a refill. They have the replicas drop the objects, and
// the tables that are not in l.Names.
func (l *Load) beginFill(live []Table, objects []object) []statement {
	all := []statement{logging(true), plain("SET lock_wait_timeout=3600")}
	if l.Replaced {
		// The replicas get an empty l.Old, so that dropping the database later does not stop them.
		all = append(all, plain("CREATE DATABASE IF NOT EXISTS %s", sqlconn.QuoteName(l.Old)))
	}

	for _, o := range objects {
		all = append(all, o.drop())
	}

	for _, t := range live {
		if !slices.Contains(l.Names, t.Name) {
			all = append(all, plain("DROP TABLE IF EXISTS %s", sqlconn.QuoteName(t.Name)))
		}
	}

	return all
}

// withoutOwnKeys removes a table's self-referencing foreign keys from its definition (create), and
// returns statements that add them back. With such a key an INSERT opens the table twice, but LOCK
// TABLES has locked it only once.
func withoutOwnKeys(t Table, create string) (rest string, add []statement) {
	self := regexp.QuoteMeta(sqlconn.QuoteName(t.Name))
	key := regexp.MustCompile(",\n  (CONSTRAINT `.*` FOREIGN KEY \\(.*\\) REFERENCES " + self + " \\(.*\\)[A-Z ]*)")

	for _, match := range key.FindAllStringSubmatch(create, -1) {
		add = append(add, exact("ALTER TABLE "+sqlconn.QuoteName(t.Name)+" ADD "+match[1]))
	}

	return key.ReplaceAllString(create, ""), add
}

// afterFill returns the statements to run after a restore has refilled the live tables. They create
// the triggers before the tables are unlocked, so no write misses the triggers. Routines, views and
// events can only be created after the unlock.
func (l *Load) afterFill() []statement {
	var locked, unlocked []statement
	for _, o := range l.objects {
		if o.kind == kindTrigger && !slices.Contains(l.released, o.table) {
			locked = append(locked, o.drop(), o.create)
		} else {
			unlocked = append(unlocked, o.drop(), o.create)
		}
	}

	// The replicas don't have the marker, so its removal is not logged.
	endFill := []statement{
		plain("UNLOCK TABLES"),
		logging(false),
		plain("DROP TABLE IF EXISTS %s", sqlconn.QuoteName(l.New, markerFilling)),
		logging(true),
	}

	return slices.Concat([]statement{logging(true)}, locked, endFill, l.defaults, unlocked)
}

// fillStages returns the stage that refills the tables in place (l.Fill), or none if the restore renames them
// instead. On a failure, the stage closes the tables, so the site gets errors and not half of its rows.
func (l *Load) fillStages() []stage {
	if l.Route != Refilled {
		return nil
	}

	closeTables := slices.Concat([]statement{logging(false)}, l.Close, []statement{plain("UNLOCK TABLES")})
	return []stage{{do: l.Fill, undo: closeTables}}
}

// reclose closes half-filled tables, so that a restore can refill them again after the server died. The
// site may have written to the half-filled tables since, so reclose moves them to a database of their own.
func (l *Load) reclose(ctx context.Context, c *Conn) error {
	aside := wire.OldPrefix + stamp()

	var steps []statement
	for _, name := range l.Names {
		t := Table{Database: l.Database, Name: name}
		columns, _, err := c.columns(ctx, t)
		if err != nil {
			return err
		}

		alreadyClosed := len(columns) == 0 || columns[0].name == sqlconn.QuoteName(placeholderColumn)
		if alreadyClosed {
			continue
		}

		// A table with triggers can't move to another database.
		triggers, err := c.objects(ctx, l.Database, name)
		if err != nil {
			return err
		}
		for _, o := range triggers {
			steps = append(steps, o.drop())
		}

		steps = append(steps,
			logging(true),
			plain("CREATE DATABASE IF NOT EXISTS %s", sqlconn.QuoteName(aside)),
			logging(false),
			plain("RENAME TABLE %s TO %s", t.quoted(), sqlconn.QuoteName(aside, name)),
		)
	}

	steps = append(steps, logging(false))
	steps = append(steps, l.Close...)

	if err := c.exec(ctx, "USE "+sqlconn.QuoteName(l.Database)); err != nil {
		return err
	}

	if _, err := c.dialect.run(ctx, c, script{stages: []stage{{do: steps}}}); err != nil {
		return err
	}

	return c.dropKeys(ctx, aside)
}
