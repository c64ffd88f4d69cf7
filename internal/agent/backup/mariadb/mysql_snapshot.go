package mariadb

import (
	"context"
	"database/sql"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// noteLive opens a snapshot of the live server under a short global lock, and copies the files that
// a clone leaves out. If the binary logs can lead the clone to that snapshot, it checksums the
// InnoDB tables in it.
func (k *cloning) noteLive(ctx context.Context) error {
	c := k.live
	locked, err := c.lockAll(ctx)
	if err != nil || !locked {
		k.doubt = "a long statement kept MySQL from locking"
		return err
	}

	if err := k.snapshot.freeze(ctx, c, k.Data, k.damaged); err != nil {
		return err
	}

	if err := copyUncloned(k.Data, k.uncloned); err != nil {
		return err
	}

	if err := c.exec(ctx, "UNLOCK TABLES"); err != nil {
		return err
	}
	if !k.server.Replica {
		k.blocked = time.Since(k.snapshot.Time)
	}

	for _, file := range k.damaged {
		if !slices.ContainsFunc(k.snapshot.Tables, func(t Table) bool { return t.file == file }) {
			return fmt.Errorf("%s.ibd has a corrupt page: restore its table with --table, or drop it", file)
		}
	}

	if name := k.settings.Filters.Log.Name(); name != "" {
		k.doubt = "MySQL has " + name
	} else if k.server.Logs == "" {
		k.doubt = "MySQL has no binary logs that Drover can use"
	}

	if k.doubt != "" {
		return c.exec(ctx, "ROLLBACK")
	}

	if err := k.snapshot.noteBesideSite(ctx, k.Job, c); err != nil {
		return err
	}

	return k.snapshot.forgetAltered(ctx, c)
}

// lockWait is how long lockAll looks for a good moment.
const lockWait = 20 * time.Second

// lockAll blocks all writes, and reports whether that worked.
func (c *Conn) lockAll(ctx context.Context) (bool, error) {
	if err := c.exec(ctx, "SET lock_wait_timeout=1"); err != nil {
		return false, err
	}

	for end := time.Now().Add(lockWait); time.Now().Before(end); {
		quiet, err := giveway.Guard(c.rows).AwaitLull(ctx)
		if quiet {
			err = c.exec(ctx, "FLUSH NO_WRITE_TO_BINLOG TABLES WITH READ LOCK")
			if err == nil {
				return true, nil
			}
		}

		if err != nil && !sqlconn.IsError(err, sqlconn.CodeLockWait, sqlconn.CodeDeadlock) {
			return false, err
		}

		if err := sleep.For(ctx, time.Second); err != nil {
			return false, err
		}
	}

	return false, c.exec(ctx, c.sql.session)
}

// logsFrom returns the names of a binary log and of all later ones.
func (c *Conn) logsFrom(ctx context.Context, first string) (names []string, err error) {
	all, err := c.Logs(ctx)
	for _, l := range all {
		if l.Name == first || names != nil {
			names = append(names, l.Name)
		}
	}
	if err == nil && names == nil {
		err = fmt.Errorf("the server has no binary log %q: was it purged during the backup?", first)
	}

	return names, err
}

// changesTables matches the statements after which a snapshot may show other rows under a table's name.
var changesTables = lazy.Compile(`(?is)^(use .*?; )?\s*(/\*.*?\*/\s*|(--|#)[^\n]*\n\s*)*(/\*!\d*\s*)?(alter|rename|drop|create|truncate)\b`)

// forgetAltered drops the checksum of each InnoDB table that such a statement has named since the
// snapshot. MySQL has no file whose time would show that.
func (m *Moment) forgetAltered(ctx context.Context, c *Conn) error {
	logs, err := c.logsFrom(ctx, m.Log)
	offset := m.Offset
	for i := 0; err == nil && i < len(logs); i, offset = i+1, 4 {
		err = c.conn.EachRaw(ctx, fmt.Sprint("SHOW BINLOG EVENTS IN ", sqlconn.QuoteString(logs[i]), " FROM ", offset), func(columns []string, values []sql.RawBytes) error {
			text := values[slices.Index(columns, "Info")]
			if string(values[slices.Index(columns, "Event_type")]) != "Query" || !changesTables.Match(text) {
				return nil
			}

			lower := strings.ToLower(string(text))
			for i, t := range m.Tables {
				if t.Engine == "InnoDB" && names(lower, t.Name) {
					m.Tables[i].altered()
				}
			}

			return nil
		})
	}

	return err
}

// names reports whether a statement in lower case has a name as a word of its own.
func names(statement, name string) bool {
	for _, spelling := range []string{name, strings.ReplaceAll(name, "`", "``"), strings.ReplaceAll(name, `"`, `""`)} {
		spelling = strings.ToLower(spelling)
		if strings.Contains(statement, spelling) &&
			regexp.MustCompile(`(^|\W)`+regexp.QuoteMeta(spelling)+`(\W|$)`).MatchString(statement) {
			return true
		}
	}

	return false
}

// usableGTIDs returns a GTID set on one line, or "" if the server's transactions don't all have a GTID.
func (c *Conn) usableGTIDs(ctx context.Context, text string) (string, error) {
	r, err := c.row(ctx, "SELECT @@gtid_mode mode")
	if r["mode"] != "ON" {
		return "", err
	}
	set, err := gtid.ParseSet(text)
	return set.String(), err
}
