package mariadb

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"time"
	"unicode"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A DamageError says that mariadb-backup gave up on a table. Another Job can leave it out.
type DamageError struct {
	File string // relative to the data directory, without partition and extension
	Err  error
}

func (e *DamageError) Error() string { return fmt.Sprintf("%s is damaged: %v", e.File, e.Err) }

// damagedFile matches what mariadb-backup says of a bad InnoDB page, of a bad first page, and of a bad Aria page.
var damagedFile = lazy.Compile(`File (\S+) seems to be corrupted|Failed to validate first page of the file ([^\s,]+)|` +
	`aria_read\w* (?:data|index) from (\S+) failed`)

// tableMoved matches the errors of mariadb-backup about a file that is no longer the table that it expected.
var tableMoved = lazy.Compile(`(?i)InnoDB: .*(\.ibd|tablespace)`)

// explainFailure turns the error of a mariadb-backup into a *DamageError if its log blames a table
// of the site. But that program also blames a healthy table that is renamed just as it opens the
// file, so for a table that has moved the error is ErrRenamed.
func explainFailure(log, data string, started time.Time, err error) error {
	renamed := fmt.Errorf("%w; perhaps %w", err, ErrRenamed)
	if match := damagedFile.FindStringSubmatch(log); match != nil {
		path := strings.Join(match[1:], "")
		database, name := tableOfFile(path)
		_, missing := os.Stat(filepath.Join(data, database))
		if missing == nil && database != "." && database != "mysql" {
			file := database + "/" + name
			if moved(data, file, filepath.Base(path), started) {
				return renamed
			}
			return &DamageError{file, err}
		}
	}

	if tableMoved.MatchString(err.Error()) {
		return renamed
	}

	return err
}

// tableOfFile returns the names in the path of a table's file, without partition and extension.
func tableOfFile(path string) (database, name string) {
	name, _, _ = strings.Cut(strings.TrimSuffix(filepath.Base(path), filepath.Ext(path)), "#")
	return filepath.Base(filepath.Dir(path)), name
}

// moved reports whether a table was renamed, rebuilt or dropped since a moment. The server moves
// the .ibd before the .frm.
func moved(data, table, engineFile string, since time.Time) bool {
	_, missing := os.Stat(filepath.Join(data, filepath.Dir(table), engineFile))
	frm := definitionOf(data, Table{file: table})
	return missing != nil && filepath.Ext(engineFile) == ".ibd" ||
		frm.inode == 0 ||
		time.Unix(frm.changed.Unix()).After(since.Add(-clockTick))
}

// clockTick is how far a file's times can be behind the clock.
const clockTick = 10 * time.Millisecond

// exclude returns the mariadb-backup option that skips the given tables. Each is named as in DamageError.File.
func exclude(files []string) string {
	var patterns []string
	for _, f := range files {
		patterns = append(patterns, "^"+regexp.QuoteMeta(strings.Replace(f, "/", ".", 1))+"$")
	}
	return "--tables-exclude=" + strings.Join(patterns, ",")
}

// damaged reports whether the server refused a statement because a table's files are corrupt or missing.
func damaged(err error) bool {
	// Errors of the engines, then: file not found, engine's error, bad .frm, bad index, crashed
	// (twice), index corrupt, tablespace missing, tablespace discarded, table corrupt, not in the
	// engine.
	return sqlconn.IsError(err,
		29, 126, 127, 130, 144, 145, 1017, 1030, 1033, 1034, 1194, 1195, 1712, 1812, 1814, 1877, 1932)
}

// DropExcluded drops the remains of the tables that a backup excluded as damaged. InnoDB would refuse their names
// otherwise.
func (s *Scratch) DropExcluded(ctx context.Context, noted []Table) error {
	for _, t := range noted {
		if !t.Excluded {
			continue
		}

		err := s.exec(ctx, "SET foreign_key_checks=0", "DROP TABLE IF EXISTS "+t.quoted(), "SET foreign_key_checks=1")
		if err != nil {
			return fmt.Errorf("drop the rest of table %q: %w", t, err)
		}
	}

	return nil
}

// salvageDamaged finds the live tables that the server can't open, and so can't rename. It copies their files into a
// folder, and lists the tables in l.Damaged.
func (l *Load) salvageDamaged(ctx context.Context, c *Conn, tables []Table, folder string) error {
	info, err := c.Info(ctx)
	if err != nil {
		return err
	}

	for _, t := range tables {
		_, err := c.row(ctx, "SHOW CREATE TABLE "+t.quoted())
		if !damaged(err) {
			// The switch will meet any other error again.
			continue
		}

		serverNamesFiles := c.sql.fileOf != "''"
		hardToEncode := func(r rune) bool { return r > unicode.MaxASCII && !unicode.Is(unicode.Han, r) }
		if !serverNamesFiles && strings.ContainsFunc(t.String(), hardToEncode) {
			return fmt.Errorf("table %q is damaged, and Drover can't name its files: copy them if you need them, and drop the table", t)
		}

		if err := copyFiles(info.Data, folder, t.file); err != nil {
			return fmt.Errorf("keep the files of the damaged table %q: %w: make room, or drop the table", t, err)
		}

		l.Damaged = append(l.Damaged, t)
	}

	return nil
}

// copyFiles copies a table's files from the data directory into folder. table is named as in DamageError.File.
func copyFiles(data, folder, table string) error {
	database, name := filepath.Split(table)
	entries, err := os.ReadDir(filepath.Join(data, database))
	if err != nil {
		return err
	}

	if err := os.MkdirAll(filepath.Join(folder, database), 0o700); err != nil {
		return err
	}

	for _, e := range entries {
		// The file of a partition has a # after the table's name.
		belongsToTable := strings.HasPrefix(e.Name(), name+".") || strings.HasPrefix(e.Name(), name+"#")
		if !belongsToTable {
			continue
		}

		from := filepath.Join(data, database, e.Name())
		to := filepath.Join(folder, database, e.Name())
		if err := copyFile(from, to, true); err != nil {
			return err
		}
	}

	return nil
}

func copyFile(from, to string, durable bool) error {
	in, err := os.Open(from)
	if err != nil {
		return err
	}
	defer in.Close()

	out, err := os.Create(to)
	if err != nil {
		return err
	}

	_, err = io.Copy(out, in)
	if err == nil && durable {
		err = out.Sync()
	}

	return errors.Join(err, out.Close())
}

// replaceDamaged returns the statements that let a restore rename live tables that the server can't
// open. The first list runs before the RENAME TABLE, and replaces each damaged table with a dummy
// table. The second runs after it, and drops the renamed table's foreign keys. Only the second is
// meant for the replicas, which keep their own copy of the table.
func (l *Load) replaceDamaged(ctx context.Context, c *Conn) (before, after []statement, err error) {
	for _, t := range l.Damaged {
		keys, err := c.rows(ctx, "SELECT SUBSTRING(id, LOCATE('/', id)+1) name FROM "+c.sql.damagedKeys+
			" WHERE BINARY for_name="+sqlconn.QuoteString(t.file))
		if err != nil {
			return nil, nil, err
		}

		for _, r := range keys {
			key := foreignKey{name: r["name"], child: Table{Database: l.Old, Name: t.Name}, ifExists: c.sql.ifExists}
			after = append(after, key.drop())
		}

		// With a bad .frm, the first DROP removes only that file.
		drop := plain("DROP TABLE IF EXISTS %s", t.quoted())
		before = append(before, drop, drop, c.placeholder(t.quoted()))
	}

	return before, after, nil
}
