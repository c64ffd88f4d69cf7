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

// The SQL expressions that take and release the server's restore lock.
const (
	getRestoreLock     = "GET_LOCK('drover_restore', 120)"
	releaseRestoreLock = "RELEASE_LOCK('drover_restore')"
)

// LockRestores takes the server's restore lock, which lasts as long as this session. It waits up to 120 seconds for the
// session of an earlier restore to end.
func (c *Conn) LockRestores(ctx context.Context) error {
	r, err := c.row(ctx, "SELECT "+getRestoreLock+" got")
	if err != nil {
		return err
	}
	if r["got"] != "1" {
		return fmt.Errorf("another restore is working in this %s: wait until it ends", c.version.Flavor)
	}

	return nil
}

// Recover cleans up after an interrupted database restore, if its journal file exists. For each
// database, it completes the restore if the RENAME TABLE that replaces the live tables has run, and
// undoes it otherwise.
func Recover(ctx context.Context, a Account, journal string) error {
	var t Transfer
	err := archive.LoadRecord(journal, &t)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	// A switch outlives the process that started it. With MySQL, a client program may still be running the switch.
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

	// With MariaDB, the killed restore's session may still be running the switch.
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

// A switchState is how far a switch has got, as the server's tables show.
type switchState struct {
	renamed      bool // the RENAME TABLE has run
	unfilled     bool // the old tables have moved away, and the refill has not ended
	hasOldTables bool // Load.Old holds replaced tables
}

// readSwitchState returns the state of the load's switch, or nil if the staging database does not exist.
func (l *Load) readSwitchState(ctx context.Context, c *Conn) (*switchState, error) {
	countTables := func(database, nameCondition string) string {
		return "(SELECT COUNT(*) FROM information_schema.tables WHERE table_schema=" + sqlconn.QuoteString(database) +
			" AND table_name" + nameCondition + ")"
	}

	// The rename empties the staging database. In a refill the staged tables stay, and the marker shows the rename.
	unrenamed := countTables(l.New, " IS NOT NULL")
	if len(l.Fill) > 0 {
		unrenamed = countTables(l.New, "="+sqlconn.QuoteString(markerWaiting))
	}

	unfilled := countTables(l.New, "="+sqlconn.QuoteString(markerFilling))
	old := countTables(l.Old, "<>"+sqlconn.QuoteString(definitionsTable))

	r, err := c.row(ctx, "SELECT "+unrenamed+" unrenamed, "+unfilled+" unfilled, "+old+" kept"+
		" FROM information_schema.schemata WHERE schema_name="+sqlconn.QuoteString(l.New))
	if r == nil {
		return nil, err
	}

	return &switchState{
		renamed:      r.Int("unrenamed") == 0,
		unfilled:     r.Int("unfilled") > 0,
		hasOldTables: r.Int("kept") > 0,
	}, nil
}

// recover completes or undoes one switch. problem has the errors of l.After or l.Undo.
func (l *Load) recover(ctx context.Context, c *Conn) (undone bool, problem string, err error) {
	state, err := l.readSwitchState(ctx, c)
	if err != nil {
		return false, "", err
	}
	if state == nil {
		// A switch drops the staging database as its last step, so nothing is left to do.
		return false, "", nil
	}

	if err := c.CheckPrimary(ctx); err != nil {
		return false, "", err
	}

	if err := l.setUpSession(ctx, c); err != nil {
		return false, "", err
	}

	s := script{after: l.After}
	switch {
	case !state.renamed:
		undone = true
		s.after = l.Undo

	case state.unfilled:
		// A refill can only go forward, because the replicas have dropped their tables.
		if err := l.reclose(ctx, c); err != nil {
			return false, "", err
		}
		s.stages = l.fillStages()
	}

	problem, err = l.runRecovery(ctx, c, s)
	if err != nil && s.stages != nil {
		err = fmt.Errorf("the tables of %q stay closed until the next backup or restore can fill them; the old ones are in %s: %w",
			l.Database, l.Old, err)
	}
	if err != nil {
		return false, "", err
	}

	if undone && !state.hasOldTables {
		if err := c.exec(ctx, "DROP DATABASE IF EXISTS "+sqlconn.QuoteName(l.Old)); err != nil {
			return false, "", err
		}
	}

	// The staging database goes last. While it exists, the next Recover repeats these steps.
	err = c.exec(ctx, "DROP DATABASE "+sqlconn.QuoteName(l.New))
	return undone, problem, err
}

// runRecovery runs the script that completes or undoes a switch, in the live database.
func (l *Load) runRecovery(ctx context.Context, c *Conn, s script) (problem string, err error) {
	if len(s.after) == 0 {
		// The restore ended before it had planned the switch.
		return "", nil
	}

	database := sqlconn.QuoteName(l.Database)
	if err := c.exec(ctx, "CREATE DATABASE IF NOT EXISTS "+database, "USE "+database); err != nil {
		return "", err
	}

	return c.dialect.run(ctx, c, s)
}
