package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// LockRestores takes the server's restore lock, which lasts as long as this session. It waits up to 120 seconds for the
// session of an earlier restore to end.
func (c *Conn) LockRestores(ctx context.Context) error {
	r, err := c.row(ctx, "SELECT GET_LOCK('drover_restore', 120) got")
	if err == nil && r["got"] != "1" {
		return fmt.Errorf("another restore is working in this %s: wait until it ends", c.version.Flavor)
	}
	return err
}

// Recover cleans up after an interrupted database restore, if its journal file exists. For each
// database, it completes the restore if the RENAME TABLE that replaces the live tables has run, and
// undoes it otherwise.
func Recover(ctx context.Context, a Account, journal string) error {
	var t Transfer
	if err := archive.LoadRecord(journal, &t); errors.Is(err, fs.ErrNotExist) {
		return nil
	} else if err != nil {
		return err
	}

	lock, err := lockSwitch(ctx, filepath.Dir(journal))
	if err != nil {
		return err
	}
	defer lock.Close()

	c, err := a.Connect(ctx)
	if err != nil {
		return err
	}
	defer c.Close()

	if err := c.LockRestores(ctx); err != nil {
		return err
	}

	for _, l := range t.Loads {
		if _, _, err := l.recover(ctx, c); err != nil {
			return fmt.Errorf("clean up database %s: %w", l.New, err)
		}
	}

	return os.Remove(journal)
}

// recover completes or undoes one switch. problem has the errors of l.After or l.Undo.
func (l *Load) recover(ctx context.Context, c *Conn) (undone bool, problem string, err error) {
	count := func(database, name string) string {
		return "(SELECT COUNT(*) FROM information_schema.tables WHERE table_schema=" + sqlconn.QuoteString(database) + " AND table_name" + name + ")"
	}
	unrenamed := count(l.New, " IS NOT NULL")
	if len(l.Fill) > 0 {
		unrenamed = count(l.New, "="+sqlconn.QuoteString(waiting))
	}

	r, err := c.row(ctx, "SELECT "+unrenamed+" unrenamed, "+count(l.New, "="+sqlconn.QuoteString(filling))+" unfilled, "+
		count(l.Old, "<>"+sqlconn.QuoteString(definitions))+" kept FROM information_schema.schemata WHERE schema_name="+sqlconn.QuoteString(l.New))
	if r == nil { // the switch came to its end
		return false, "", err
	}

	if err := c.CheckPrimary(ctx); err != nil {
		return false, "", err
	}

	if err := l.begin(ctx, c); err != nil {
		return false, "", err
	}

	s := script{after: l.After}
	undone = r.Int("unrenamed") > 0
	if undone {
		s.after = l.Undo
	} else if r.Int("unfilled") > 0 {
		if err := l.reclose(ctx, c); err != nil {
			return false, "", err
		}
		s.stages = l.fill()
	}

	if len(s.after) > 0 {
		err = c.exec(ctx, "CREATE DATABASE IF NOT EXISTS "+sqlconn.QuoteName(l.Database), "USE "+sqlconn.QuoteName(l.Database))
		if err == nil {
			problem, err = c.dialect.run(ctx, c, s)
		}
	}

	if err != nil && s.stages != nil {
		err = fmt.Errorf("the tables of %q stay closed until the next backup or restore can fill them; the old ones are in %s: %w",
			l.Database, l.Old, err)
	}
	if err == nil && undone && r.Int("kept") == 0 {
		err = c.exec(ctx, "DROP DATABASE IF EXISTS "+sqlconn.QuoteName(l.Old))
	}
	if err != nil {
		return false, "", err
	}

	return undone, problem, c.exec(ctx, "DROP DATABASE "+sqlconn.QuoteName(l.New))
}
