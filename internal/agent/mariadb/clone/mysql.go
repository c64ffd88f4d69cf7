package clone

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A clone of MySQL is a dump, as that of MariaDB. CLONE INSTANCE would drop the old data before the
// copy has arrived, and leave MyISAM tables empty.

func (mySQL) checkCopy(s, p *Server) (bool, error) {
	ours, theirs := s.Version.Series(), p.Version.Series()
	if ours != theirs {
		return false, fmt.Errorf("MySQL %s can't load a copy of %s, which runs %s: bring both to the same series first",
			ours, p.ServerName, theirs)
	}
	return false, needPrograms("install MySQL's client programs", "mysql", "mysqldump")
}

func (mySQL) rowsPreamble() string {
	return "SET NAMES utf8mb4, time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', autocommit=1, foreign_key_checks=0;\n"
}

func (mySQL) loader() []string {
	return []string{"mysql", loadSettings + ", sql_require_primary_key=0" +
		" /*!80030 , sql_generate_invisible_primary_key=0 */ /*!80400 , restrict_fk_on_non_standard_key=0 */"}
}

// systemTables are the tables of the database mysql that replicate: accounts and time zones.
var systemTables = []string{
	"user", "db", "tables_priv", "columns_priv", "procs_priv", "proxies_priv", "global_grants", "role_edges",
	"default_roles", "password_history",
	"time_zone", "time_zone_name", "time_zone_transition", "time_zone_transition_type", "time_zone_leap_second",
}

// dump writes definitions, rows, accounts, and last the triggers and events.
func (mySQL) dump(ctx context.Context, c *Cloner, s *Server, image *Image, w io.Writer) error {
	if err := s.checkKeysShown(ctx); err != nil {
		return err
	}

	var databases []string
	err := s.withSession(ctx, func(reader *Server) (err error) {
		var tables []sqlconn.Row
		tables, databases, err = c.frozenSnapshot(ctx, s, reader, image)
		if err != nil {
			return err
		}

		// The definers and the routines come first, because views may need both.
		if err := reader.writeDefiners(ctx, w, "IDENTIFIED BY RANDOM PASSWORD"); err != nil {
			return err
		}
		if err := reader.writeRoutines(ctx, w); err != nil {
			return err
		}

		err = s.dumpTables(ctx, w, func(w io.Writer) error { return s.mysqldump(ctx, w, databases, "--skip-triggers") })
		if err != nil {
			return err
		}

		if err := image.lockedRows.copyTo(w); err != nil {
			return err
		}
		if err := reader.writeRows(ctx, w, tables, image); err != nil {
			return err
		}

		return reader.writeSystemTables(ctx, w)
	})
	if err != nil {
		return err
	}

	// The triggers come last, or loading the rows would fire them.
	var triggers bytes.Buffer
	if err := s.mysqldump(ctx, &triggers, databases, "--no-create-info", "--no-create-db", "--events"); err != nil {
		return err
	}

	_, err = w.Write(endOfBody.ReplaceAll(triggers.Bytes(), []byte("\n$1")))
	return err
}

// frozenSnapshot is snapshot for MySQL. It blocks all commits until it has read the position and the databases.
func (c *Cloner) frozenSnapshot(
	ctx context.Context, s, reader *Server, image *Image,
) (tables []sqlconn.Row, databases []string, err error) {
	err = s.withSession(ctx, func(freezer *Server) (err error) {
		if err := freezer.freeze(ctx); err != nil {
			return err
		}

		tables, err = c.snapshot(ctx, s, reader, image, func() (err error) {
			image.Position, err = freezer.ExecutedGTIDs(ctx)
			if err == nil {
				databases, err = freezer.Databases(ctx)
			}

			unlockErr := freezer.Do(ctx, "let commits go on", "UNLOCK TABLES")
			return errors.Join(err, unlockErr)
		})
		return err
	})

	return tables, databases, err
}

// writeRoutines writes the stored procedures and functions of a MySQL server.
func (s *Server) writeRoutines(ctx context.Context, w io.Writer) error {
	// With --routines, mysqldump fails on a database whose name has a quote or a backslash, even without any routine.
	databases, err := s.Column(ctx, "name",
		"SELECT DISTINCT routine_schema name FROM information_schema.routines WHERE routine_schema "+session.UserSchemas)
	if err != nil {
		return err
	}

	return s.mysqldump(ctx, w, databases, "--skip-triggers", "--no-create-info", "--routines")
}

// mysqldump writes the definitions that the options select from the databases.
func (s *Server) mysqldump(ctx context.Context, w io.Writer, databases []string, options ...string) error {
	if len(databases) == 0 {
		return nil
	}

	common := []string{
		"--no-data", "--skip-lock-tables", "--no-tablespaces", "--set-gtid-purged=OFF", "--column-statistics=0",
		"--default-character-set=utf8mb4", "--databases", "--",
	}
	return s.RunClient(ctx, nil, w, "mysqldump", slices.Concat(options, common, databases)...)
}

// checkKeysShown returns an error if s hides the primary keys that it has generated. A dump would
// then lack those columns.
func (s *Server) checkKeysShown(ctx context.Context) error {
	const name = "show_gipk_in_create_table_and_information_schema"
	v, err := s.Variables(ctx, "SHOW GLOBAL VARIABLES LIKE '"+name+"'")
	if v[name] == "OFF" {
		return fmt.Errorf("%s hides generated primary keys from a copy: there, run SET GLOBAL %s=ON",
			s.ServerName, name)
	}

	return err
}

// endOfBody matches the end of a trigger or event. MySQL can't load what mysqldump makes of a body
// that ends with a comment, or that was stored with its semicolon, as happens when a client sends
// several statements at once.
var endOfBody = lazy.Compile(`(?m);?\s*(\*/ ?;;)$`)

// freeze blocks all commits until UNLOCK TABLES, because MySQL does not report the position of a
// snapshot. It first waits for long statements to end: all other statements would queue behind the
// lock while it waits for them.
func (s *Server) freeze(ctx context.Context) error {
	err := session.Poll(ctx, session.StatementTimeout, func() (bool, error) {
		r, err := s.One(ctx, `SELECT COUNT(*) n FROM information_schema.processlist
			WHERE command IN ('Query', 'Execute') AND time > 1 AND info IS NOT NULL AND state<>'User lock'`)
		if err != nil || r["n"] != "0" {
			return false, err
		}

		err = s.Exec(ctx, "SET lock_wait_timeout=1; FLUSH TABLES WITH READ LOCK")
		if sqlconn.IsError(err, sqlconn.CodeLockWait) {
			time.Sleep(time.Second) // for the statements that have queued
			return false, nil
		}

		return true, err
	})
	if errors.Is(err, session.ErrTooSlow) {
		return fmt.Errorf("%s: a long statement, LOCK TABLES or a waiting commit is in the way (see SHOW PROCESSLIST)", s.ServerName)
	}

	return err
}

// writeSystemTables writes the accounts as one transaction, so that an interrupted load locks nobody out.
func (s *Server) writeSystemTables(ctx context.Context, w io.Writer) error {
	if _, err := io.WriteString(w, "BEGIN;\n"); err != nil {
		return err
	}

	for _, name := range systemTables {
		table := sqlconn.Row{"db": "mysql", "name": name}
		if _, err := fmt.Fprintf(w, "DELETE FROM %s;\n", tableName(table)); err != nil {
			return err
		}

		if err := s.writeTable(ctx, w, table, true); err != nil {
			return fmt.Errorf("copy the table mysql.%s: %w", name, err)
		}
	}

	_, err := io.WriteString(w, "COMMIT;\n")
	return err
}
