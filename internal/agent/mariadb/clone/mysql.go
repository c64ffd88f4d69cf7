package clone

import (
	"context"
	"fmt"
	"io"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A clone of MySQL is a dump, as that of MariaDB. CLONE INSTANCE would drop the old data before the
// copy has arrived, and leave MyISAM tables empty.

func (mySQL) checkCopy(s, p *Server) (bool, error) {
	ours, theirs := s.Version.Series(), p.Version.Series()
	if ours != theirs {
		return false, fmt.Errorf("MySQL %s can't load a copy of %s, which runs %s: bring both to the same series first",
			ours, p.ServerName, theirs)
	}
	return false, needPrograms("install MySQL's client programs", "mysql")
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

func (mySQL) writeObjects(ctx context.Context, a *attempt, catalog *Server, w io.Writer) error {
	// The definers and the routines come first, because views may need both.
	if err := catalog.writeDefiners(ctx, w, "IDENTIFIED BY RANDOM PASSWORD"); err != nil {
		return err
	}

	err := a.writeListed(ctx, catalog, w, `SELECT routine_type kind, routine_schema db, routine_name name
		FROM information_schema.routines WHERE routine_schema `+session.UserSchemas)
	if err != nil {
		return err
	}

	if err := a.reader.writeSystemTables(ctx, &a.last); err != nil {
		return err
	}

	return a.writeListed(ctx, catalog, &a.last, `SELECT 'EVENT' kind, event_schema db, event_name name
		FROM information_schema.events WHERE event_schema `+session.UserSchemas)
}

// checkDump returns an error if s hides the primary keys that it has generated. A dump would
// then lack those columns.
func (mySQL) checkDump(ctx context.Context, s *Server) error {
	const name = "show_gipk_in_create_table_and_information_schema"
	v, err := s.Variables(ctx, "SHOW GLOBAL VARIABLES LIKE '"+name+"'")
	if v[name] == "OFF" {
		return fmt.Errorf("%s hides generated primary keys from a copy: there, run SET GLOBAL %s=ON",
			s.ServerName, name)
	}

	return err
}

// freeze also blocks all commits until notePosition, because MySQL does not report the position of a snapshot.
func (mySQL) freeze(ctx context.Context, freezer *Server) (unfreeze string, err error) {
	quiet, err := freezer.Guard().AwaitLull(ctx)
	if err != nil {
		return "", err
	}
	if !quiet {
		return "", errBusy
	}

	return "UNLOCK INSTANCE", freezer.Exec(ctx, "FLUSH TABLES WITH READ LOCK; LOCK INSTANCE FOR BACKUP")
}

func (mySQL) notePosition(ctx context.Context, freezer, _ *Server) (positionFunc, error) {
	executed, err := freezer.ExecutedGTIDs(ctx)
	if err != nil {
		return nil, err
	}

	position := func(context.Context) (gtid.List, error) { return executed, nil }
	return position, freezer.Do(ctx, "let commits go on", "UNLOCK TABLES")
}

// pinTable opens the table twice. The session that brings a definition into MySQL's cache also locks the database, and
// even CREATE DATABASE IF NOT EXISTS would wait for that lock.
func (mySQL) pinTable(t table) string {
	touch := nameOf(t.Row).Touch()
	return touch + "; " + t.release + "; " + touch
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

		if err := s.writeRows(ctx, w, table, true); err != nil {
			return fmt.Errorf("copy the table mysql.%s: %w", name, err)
		}
	}

	_, err := io.WriteString(w, "COMMIT;\n")
	return err
}
