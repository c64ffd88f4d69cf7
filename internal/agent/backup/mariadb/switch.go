package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// Switch replaces the live tables with the loaded tables. One RENAME TABLE moves the old tables away and brings in the
// new tables or their placeholders. The rename and the steps around it run to their end
// even if this process is killed.
func (t *Transfer) Switch(ctx context.Context, l *Load) error {
	c := t.Live
	if err := l.setUpSession(ctx, c); err != nil {
		return err
	}

	before, err := l.plan(ctx, c, t.Salvage)
	if err != nil {
		return err
	}

	// Recover needs the planned statements to complete or undo the switch.
	if err := archive.SaveRecord(t.Journal, t); err != nil {
		return err
	}

	database := sqlconn.QuoteName(l.Database)
	err = c.exec(ctx,
		string(logging(l.Route != Unlogged).Text),
		"CREATE DATABASE IF NOT EXISTS "+database+l.options,
		"USE "+database,
	)
	if err != nil {
		return err
	}

	s := script{
		stages: append([]stage{{do: before, undo: l.Undo}}, l.fillStages()...),
		after:  l.After,
		last:   []statement{plain("DROP DATABASE %s", sqlconn.QuoteName(l.New))},
	}

	l.Problem, err = c.dialect.runSwitch(context.WithoutCancel(ctx), t, l, s)
	if errors.Is(err, mysql.ErrPktTooLarge) {
		return fmt.Errorf("the switch of %q exceeds the server's max_allowed_packet: raise it, and restore again", l.Database)
	}
	if err != nil {
		return fmt.Errorf("switch the tables of %q: %w", l.Database, err)
	}

	return nil
}

// plan returns the statements that replace the live tables, up to and including the RENAME TABLE.
// It sets l.After to the statements that follow the rename, and l.Undo to the statements that run if the
// rename does not happen.
func (l *Load) plan(ctx context.Context, c *Conn, salvage string) (before []statement, err error) {
	tables, tablesErr := l.tablesIn(ctx, c)
	objects, objectsErr := l.objectsIn(ctx, c)
	keys, keysErr := c.foreignKeys(ctx)
	engineErr := c.chooseEngine(ctx)
	salvageErr := l.salvageDamaged(ctx, c, tables, salvage)
	if err := errors.Join(tablesErr, objectsErr, keysErr, engineErr, salvageErr); err != nil {
		return nil, err
	}

	drops, unlink, err := l.replaceDamaged(ctx, c)
	if err != nil {
		return nil, err
	}

	intact := slices.DeleteFunc(slices.Clone(tables), func(t Table) bool { return slices.Contains(l.Damaged, t) })
	if err := c.waitForTables(ctx, intact); err != nil {
		return nil, err
	}

	l.Replaced = len(tables)+len(objects) > 0

	renames, err := l.renames(ctx, c, tables, objects, keys)
	if err != nil {
		return nil, err
	}

	// The replicas have the staging database only on the route Renamed, so only that route logs the rename.
	staging := logging(l.Route == Renamed)
	before = []statement{staging}
	if l.Replaced {
		before = append(before, l.createOld(objects)...)
	}

	// The replicas keep their own copies of the damaged tables, so these drops are never logged.
	before = slices.Concat(before, []statement{logging(false)}, drops, []statement{staging})

	// RENAME TABLE can't take the objects to another database. They are dropped, and come back if the rename fails.
	l.Undo = []statement{staging}
	for _, o := range objects {
		before = append(before, o.drop())
		l.Undo = append(l.Undo, o.drop(), o.create)
	}

	if len(renames) > 0 {
		before = append(before, plain("RENAME TABLE %s", strings.Join(renames, ", ")))
	}

	l.After = slices.Concat(l.finish(), []statement{staging}, l.relink(keys), unlink)
	return before, nil
}

// renames returns the "a TO b" clauses of the RENAME TABLE that moves the live tables away and
// brings in the restored tables or their placeholders. live and objects are the tables and the
// triggers, routines, views and events to replace.
func (l *Load) renames(
	ctx context.Context, c *Conn, live []Table, objects []object, keys []foreignKey,
) (all []string, err error) {
	for _, t := range live {
		all = append(all, t.quoted()+" TO "+sqlconn.QuoteName(l.Old, t.Name))
	}

	if l.Route == Refilled {
		// The marker is renamed together with the live tables, so its name shows Recover whether the rename has run.
		marker := sqlconn.QuoteName(l.New, markerWaiting)
		if err := c.exec(ctx, string(c.placeholder(marker).Text)); err != nil {
			return nil, err
		}
		all = append(all, marker+" TO "+sqlconn.QuoteName(l.New, markerFilling))

		placeholders, err := c.dialect.planRefill(ctx, c, l, live, objects, keys)
		return append(all, placeholders...), err
	}

	for _, t := range l.Tables {
		all = append(all, sqlconn.QuoteName(l.New, t.Name)+" TO "+t.quoted())
	}

	return all, nil
}

// finish returns the statements that restore everything but the tables: sequence defaults, triggers, routines, views,
// events and the database's collation.
func (l *Load) finish() (all []statement) {
	if l.Route == Refilled {
		all = l.afterFill()
	} else {
		all = l.defaults
		for _, o := range l.objects {
			all = append(all, o.drop(), o.create)
		}
	}

	if l.Table == "" {
		all = append(all, plain("ALTER DATABASE%s", l.options))
	}

	return all
}

// waitForTables waits until the transactions that use the tables have ended. A restore drops the
// triggers just before its RENAME TABLE, so if that statement did the waiting, the site would run
// without its triggers meanwhile.
func (c *Conn) waitForTables(ctx context.Context, tables []Table) error {
	if len(tables) == 0 {
		return nil
	}

	var locks []string
	for _, t := range tables {
		locks = append(locks, t.quoted()+" WRITE")
	}

	// Only a timeout counts as an error. A broken table can't be locked, but it can be replaced.
	err := c.exec(ctx, "LOCK TABLES "+strings.Join(locks, ", "))
	if sqlconn.IsError(err, sqlconn.CodeLockWait) {
		return fmt.Errorf("a long transaction uses the tables of %q: find it with SHOW PROCESSLIST, end it, and restore again",
			tables[0].Database)
	}

	return c.exec(ctx, "UNLOCK TABLES")
}

// definitionsTable names the table in which a restore saves the triggers, routines, views and events
// that it replaces. It is in the database that keeps the replaced tables (Load.Old).
const definitionsTable = "drover_definitions"

// createOld returns the statements that create the database l.Old, and save the objects' definitions there.
func (l *Load) createOld(objects []object) []statement {
	all := []statement{plain("CREATE DATABASE %s", sqlconn.QuoteName(l.Old))}
	if len(objects) == 0 {
		return all
	}

	table := sqlconn.QuoteName(l.Old, definitionsTable)
	all = append(all, plain("CREATE TABLE %s (n INT PRIMARY KEY, definition LONGBLOB)", table))
	for i, o := range objects {
		all = append(all, plain("INSERT INTO %s VALUES (%d, X'%x')", table, i, o.create.Text))
	}

	return all
}
