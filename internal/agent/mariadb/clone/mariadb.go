package clone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// dumpOptions make mariadb-dump copy the database mysql without blocking writers.
var dumpOptions = []string{
	"--single-transaction", "--hex-blob", "--max-allowed-packet=1G",
	"--default-character-set=utf8mb4", "--ignore-table=mysql.gtid_slave_pos",
	"--databases", "mysql", "--events",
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

// rowsPreamble sets the isolation level too. At a lower level, MariaDB 11.8 reports false duplicates of a key WITHOUT
// OVERLAPS in a partitioned table.
func (mariaDB) rowsPreamble() string {
	return `SET NAMES utf8mb4, time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', autocommit=1, foreign_key_checks=0,
	check_constraint_checks=0, system_versioning_insert_history=1, max_statement_time=0;
SET SESSION TRANSACTION ISOLATION LEVEL REPEATABLE READ;
SET @current_end=` + currentEnd + ";\n"
}

func (mariaDB) loader() []string {
	return []string{"mariadb", loadSettings + ", enforce_storage_engine=NULL"}
}

func (mariaDB) freeze(ctx context.Context, freezer *Server) (unfreeze string, err error) {
	// This stage lets InnoDB's writes go on. But only one session can have a stage, and a backup keeps its own for hours.
	err = freezer.Exec(ctx, "SET STATEMENT lock_wait_timeout=0 FOR BACKUP STAGE START")
	if sqlconn.IsError(err, sqlconn.CodeLockWait) {
		return "UNLOCK TABLES", freezer.Exec(ctx, "FLUSH TABLES WITH READ LOCK")
	}
	if err != nil {
		return "", err
	}

	return "BACKUP STAGE END", freezer.Exec(ctx, "BACKUP STAGE BLOCK_DDL")
}

func (mariaDB) pinTable(t table) string { return nameOf(t.Row).Touch() }

// writeObjects copies the tables of the database mysql, which hold the accounts, and the routines and events too.
func (mariaDB) writeObjects(ctx context.Context, _ *attempt, catalog *Server, w io.Writer) error {
	if err := catalog.writeDefiners(ctx, w, "IDENTIFIED VIA unix_socket"); err != nil {
		return err
	}
	return catalog.RunClient(ctx, nil, w, "mariadb-dump", dumpOptions...)
}

// notePosition reads the snapshot's place in the binary log. MariaDB passes it through
// variables that all sessions share, so another session that reads any status, as a role check
// does, can replace it with a later one. A clone would then lack the transactions in between. So an
// answer counts only after it has come several times in a row.
func (mariaDB) notePosition(ctx context.Context, _, reader *Server) (positionFunc, error) {
	const repeats, attempts = 8, 1000
	var last sqlconn.Row
	same := 0
	for range attempts {
		at, err := reader.Variables(ctx, "SHOW STATUS LIKE 'Binlog_snapshot%'")
		if err != nil {
			return nil, err
		}

		if !maps.Equal(at, last) {
			last = at
			same = 0
		}

		same++
		if same == repeats {
			file := at["Binlog_snapshot_file"]
			offset := at.Uint("Binlog_snapshot_position")
			position := func(ctx context.Context) (gtid.List, error) { return reader.PositionAt(ctx, file, offset) }

			return position, reader.checkOffset(ctx, file, offset)
		}
	}

	return nil, errors.New("the position of the snapshot keeps changing: try again")
}

// checkOffset fails if a snapshot's offset is past the end of the log, which may grow that far before the position is read.
// If a commit waits for a replica across a rotation, MariaDB reports the new log's name with the old log's offset.
func (s *Server) checkOffset(ctx context.Context, file string, offset uint64) error {
	end, err := s.One(ctx, "SHOW MASTER STATUS")
	if end["File"] == file && end.Uint("Position") < offset {
		return fmt.Errorf("%s has %w at byte %d", file, session.ErrNoPosition, offset)
	}
	return err
}
