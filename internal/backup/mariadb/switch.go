package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"

	"github.com/drover-lvs/drover/internal/backup/archive"
)

// Switch puts a load in force. One RENAME TABLE exchanges all its tables. The steps around it go to the server in the same
// statement, so the server finishes them even if this process is killed.
func (t *Transfer) Switch(ctx context.Context, l *Load) error {
	c := t.Live
	before, err := l.plan(ctx, c)
	if err != nil {
		return err
	}
	if err := archive.SaveRecord(t.Journal, t); err != nil {
		return err
	}
	if err := c.exec(ctx, "CREATE DATABASE IF NOT EXISTS "+quote(l.Database)+l.options, "USE "+quote(l.Database)); err != nil {
		return err
	}
	ctx = context.WithoutCancel(ctx)
	err = c.exec(ctx, "SET @problem=NULL", "BEGIN NOT ATOMIC BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION BEGIN "+carryOn(l.Undo)+" RESIGNAL; END; "+
		block(before)+" END; "+carryOn(l.After)+" DROP DATABASE "+quote(l.New)+"; END", session)
	if err != nil {
		return fmt.Errorf("switch the tables of %q: %w", l.Database, err)
	}
	r, err := c.row(ctx, "SELECT @problem problem")
	l.Problem = r["problem"]
	return err
}

// plan sets After and Undo, and returns the statements up to the rename.
func (l *Load) plan(ctx context.Context, c *Conn) (before []statement, err error) {
	tables, err1 := l.tablesIn(ctx, c)
	objects, err2 := c.objects(ctx, l.Database, l.Table)
	keys, err3 := c.foreignKeys(ctx)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	if l.Replaced = len(tables)+len(objects) > 0; l.Replaced {
		before = l.keepAside(objects)
	}
	for _, o := range objects {
		before, l.Undo = append(before, o.drop()), append(l.Undo, o.drop(), o.create)
	}
	for _, o := range l.objects {
		l.After = append(l.After, o.drop(), o.create)
	}
	l.After = append(l.After, l.relink(keys)...)
	if l.Table == "" {
		l.After = append(l.After, plain("ALTER DATABASE %s%s", quote(l.Database), l.options))
	}
	var renames []string
	for _, t := range tables {
		renames = append(renames, t.quoted()+" TO "+quote(l.Old, t.Name))
	}
	for _, t := range l.Tables {
		renames = append(renames, quote(l.New, t.Name)+" TO "+t.quoted())
	}
	if len(renames) > 0 {
		before = append(before, plain("RENAME TABLE %s", strings.Join(renames, ", ")))
	}
	return before, nil
}

// definitions is the table in Load.Old that keeps the replaced triggers, routines, views and events.
const definitions = "drover_definitions"

func (l *Load) keepAside(objects []object) []statement {
	all := []statement{plain("CREATE DATABASE %s", quote(l.Old))}
	for i, o := range objects {
		if i == 0 {
			all = append(all, plain("CREATE TABLE %s (n INT PRIMARY KEY, definition LONGBLOB)", quote(l.Old, definitions)))
		}
		all = append(all, plain("INSERT INTO %s VALUES (%d, X'%x')", quote(l.Old, definitions), i, o.create.Text))
	}
	return all
}

// relink repairs the foreign keys between renamed tables and the others: a key follows its table into another database.
func (l *Load) relink(keys []foreignKey) (all []statement) {
	for _, k := range keys {
		switch {
		case l.covers(k.child) && !l.covers(k.parent): // rows that are kept aside must not hold on to live ones
			k.child.Database = l.Old
			all = append(all, k.drop())
		case !l.covers(k.child) && l.covers(k.parent):
			all = append(all, k.drop(), k.add())
		case k.child.Database == l.New && k.parent.Database == l.New && l.Table != "" && k.parent.Name != l.Table:
			k.child.Database, k.parent.Database = l.Database, l.Database
			all = append(all, k.drop(), k.add())
		}
	}
	return all
}

// block makes statements part of a compound one.
func block(statements []statement) string {
	var b strings.Builder
	for _, s := range statements {
		if s.Settings != "" {
			b.WriteString("SET " + s.Settings + "; ")
		} else {
			b.WriteString("SET sql_mode='', collation_connection='utf8mb4_general_ci'; ")
		}
		// As bytes, or the server would first convert the text to the connection's character set.
		fmt.Fprintf(&b, "EXECUTE IMMEDIATE X'%x'; ", s.Text)
	}
	return b.String()
}

// carryOn is a block in which a statement that fails does not stop the others. It adds its error to @problem.
func carryOn(statements []statement) string {
	return `BEGIN DECLARE CONTINUE HANDLER FOR SQLEXCEPTION BEGIN GET DIAGNOSTICS CONDITION 1 @text=MESSAGE_TEXT;
		SET @problem=CONCAT_WS('; ', @problem, @text); END; ` + block(statements) + " END;"
}

// LockRestores waits until the server has ended the session of an earlier restore. The lock lasts as long as this session.
func (c *Conn) LockRestores(ctx context.Context) error {
	r, err := c.row(ctx, "SELECT GET_LOCK('drover_restore', 120) got")
	if err == nil && r["got"] != "1" {
		return errors.New("another restore is working in this MariaDB: wait until it ends")
	}
	return err
}

// Recover cleans up after the Transfer with this journal, if there was one. It completes a switch whose tables are renamed, and
// undoes any other.
func Recover(ctx context.Context, a Account, journal string) error {
	var t Transfer
	if err := archive.LoadRecord(journal, &t); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}
	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()
	if err := c.LockRestores(ctx); err != nil {
		return err
	}
	for _, l := range t.Loads {
		if err := l.recover(ctx, c); err != nil {
			return fmt.Errorf("clean up database %s: %w", l.New, err)
		}
	}
	return os.Remove(journal)
}

func (l *Load) recover(ctx context.Context, c *Conn) error {
	r, err := c.row(ctx, "SELECT (SELECT COUNT(*) FROM information_schema.tables WHERE table_schema="+literal(l.New)+") waiting, "+
		"(SELECT COUNT(*) FROM information_schema.tables WHERE table_schema="+literal(l.Old)+" AND table_name<>"+literal(definitions)+") kept "+
		"FROM information_schema.schemata WHERE schema_name="+literal(l.New))
	if r == nil { // the switch came to its end
		return err
	}
	if err := c.CheckPrimary(ctx); err != nil {
		return err
	}
	steps := l.After
	if r.number("waiting") > 0 {
		steps = l.Undo
	}
	all := []string{unchecked}
	if len(steps) > 0 {
		all = append(all, "CREATE DATABASE IF NOT EXISTS "+quote(l.Database), "USE "+quote(l.Database), "BEGIN NOT ATOMIC "+carryOn(steps)+" END", session)
	}
	if r.number("waiting") > 0 && r.number("kept") == 0 {
		all = append(all, "DROP DATABASE IF EXISTS "+quote(l.Old))
	}
	return c.exec(ctx, append(all, "DROP DATABASE "+quote(l.New))...)
}
