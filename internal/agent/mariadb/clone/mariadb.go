package clone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// dumpOptions keep mariadb-dump from blocking writers.
var dumpOptions = []string{
	"--single-transaction", "--hex-blob", "--max-allowed-packet=1G",
	"--default-character-set=utf8mb4", "--ignore-table=mysql.gtid_slave_pos",
}

func (mariaDB) checkCopy(s, p *Server) (upgrade bool, err error) {
	ours, theirs := s.Version, p.Version
	if !ours.AtLeast(theirs.Major, theirs.Minor, 0) {
		return false, fmt.Errorf("MariaDB %s can't load a copy of %s, which runs %s: upgrade %s first",
			ours.Series(), p.ServerName, theirs.Series(), s.ServerName)
	}

	programs := []string{"mariadb", "mariadb-dump"}
	upgrade = ours.Series() != theirs.Series()
	if upgrade {
		programs = append(programs, "mariadb-upgrade")
	}

	return upgrade, needPrograms("install mariadb-client and mariadb-server", programs...)
}

func (mariaDB) rowsPreamble() string {
	return `SET NAMES utf8mb4, time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', autocommit=1, foreign_key_checks=0,
	check_constraint_checks=0, system_versioning_insert_history=1, max_statement_time=0;
SET @current_end=` + currentEnd + ";\n"
}

func (mariaDB) loader() []string {
	return []string{"mariadb", loadSettings + ", enforce_storage_engine=NULL"}
}

// dump writes accounts, definitions, rows, and last the triggers.
func (mariaDB) dump(ctx context.Context, c *Cloner, s *Server, image *Image, w io.Writer) error {
	// MariaDB lists a stray folder of its data directory, such as lost+found, as a database.
	ignoreStrays, err := s.Column(ctx, "flag",
		"SELECT CONCAT('--ignore-database=', schema_name) flag FROM information_schema.schemata WHERE schema_name LIKE '#mysql50#%'")
	if err != nil {
		return err
	}

	definitions := append(ignoreStrays, "--all-databases", "--ignore-database=mysql", "--no-data")
	runDump := func(w io.Writer, options ...string) error {
		return s.RunClient(ctx, nil, w, "mariadb-dump", slices.Concat(dumpOptions, options)...)
	}

	err = s.withSession(ctx, func(reader *Server) error {
		tables, err := c.snapshot(ctx, s, reader, image, func() (err error) {
			image.Position, err = reader.snapshotPosition(ctx)
			return err
		})
		if err != nil {
			return err
		}

		if err := reader.writeDefiners(ctx, w, "IDENTIFIED VIA unix_socket"); err != nil {
			return err
		}

		// The tables of the database mysql hold the accounts, and the routines and events too.
		if err := runDump(w, "--databases", "mysql", "--events"); err != nil {
			return err
		}

		err = s.dumpTables(ctx, w, func(w io.Writer) error {
			return runDump(w, append(definitions, "--skip-triggers")...)
		})
		if err != nil {
			return err
		}

		if err := image.lockedRows.copyTo(w); err != nil {
			return err
		}
		return reader.writeRows(ctx, w, tables, image)
	})
	if err != nil {
		return err
	}

	// The triggers come last, or loading the rows would fire them.
	return runDump(w, append(definitions, "--no-create-info", "--no-create-db")...)
}

// snapshotPosition returns the GTID position of the session's snapshot. MariaDB passes it through
// variables that all sessions share, so another session that reads any status, as a role check
// does, can replace it with a later one. A clone would then lack the transactions in between. So an
// answer counts only after it has come several times in a row.
func (s *Server) snapshotPosition(ctx context.Context) (gtid.List, error) {
	const repeats, attempts = 8, 1000
	var last sqlconn.Row
	same := 0
	for range attempts {
		at, err := s.Variables(ctx, "SHOW STATUS LIKE 'Binlog_snapshot%'")
		if err != nil {
			return nil, err
		}

		if !maps.Equal(at, last) {
			last = at
			same = 0
		}

		same++
		if same == repeats {
			return s.PositionAt(ctx, at["Binlog_snapshot_file"], at.Uint("Binlog_snapshot_position"))
		}
	}

	return nil, errors.New("the position of the snapshot keeps changing: try again")
}
