package mariadb

import (
	"context"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// recordFormat is the version of the tables in the database drover. The director's checks read them too.
const recordFormat = 1

const createTables = `CREATE DATABASE IF NOT EXISTS drover;
CREATE TABLE IF NOT EXISTS drover.state (
	id TINYINT PRIMARY KEY, format INT NOT NULL, epoch BIGINT UNSIGNED NOT NULL, name VARCHAR(64) NOT NULL,
	server_id INT UNSIGNED NOT NULL, alone TINYINT NOT NULL, fork TEXT NOT NULL) ENGINE=InnoDB CHARSET=ascii;
CREATE TABLE IF NOT EXISTS drover.heartbeat (id TINYINT PRIMARY KEY, ms BIGINT UNSIGNED NOT NULL) ENGINE=InnoDB;
INSERT IGNORE INTO drover.heartbeat VALUES (1, 0);
` + createNotes

func readRecord(ctx context.Context, s *session.Session) (topology.Record, error) {
	r, err := s.One(ctx, "SELECT * FROM drover.state LEFT JOIN drover.heartbeat USING (id)")
	if sqlconn.IsMissingTable(err) {
		return topology.Record{}, nil
	}
	if err != nil {
		return topology.Record{}, err
	}
	if r.Uint("format") > recordFormat {
		return topology.Record{}, session.UnsupportedError{Err: fmt.Errorf("a newer Drover manages this server (format %s): upgrade Drover here", r["format"])}
	}

	fork, err := gtid.Parse(r["fork"])
	if err != nil {
		return topology.Record{}, err
	}

	rec := topology.Record{
		Epoch:     r.Uint("epoch"),
		Name:      r["name"],
		ServerID:  uint32(r.Uint("server_id")),
		Alone:     topology.AloneMode(r.Uint("alone")),
		Fork:      fork,
		Heartbeat: time.Duration(r.Uint("ms")) * time.Millisecond,
	}

	rec.Notes, err = readNotes(ctx, s)
	if err == nil && !rec.Notes.Get(topology.AckersNote, &rec.Ackers) {
		rec.Ackers.Servers, err = readAccountHosts(ctx, s)
	}

	return rec, err
}

// writeLogged runs statements with the binary log on, so that the replicas run them too.
func (s *server) writeLogged(ctx context.Context, step, statements string, args ...any) error {
	err := s.writeLocal(ctx, step, "SET sql_log_bin=1; "+statements+"; SET sql_log_bin=0", args...)
	if err != nil {
		s.Close() // nothing else may run with the log on
		s.Err = err
	}
	return err
}

// claim records s as the primary in drover.state, with an epoch (promotion number) greater than the
// argument after. The epoch is at least the Unix time in milliseconds, which only serves to order
// forced promotions that know nothing of each other.
func (s *server) claim(ctx context.Context, after uint64, mode topology.AloneMode) error {
	if s.Stranded() { // its position is the one that counts from now on
		err := s.writeLocal(ctx, "drop its mark", "DELETE FROM drover.notes WHERE name=?", topology.StrandedNote)
		if err != nil {
			return err
		}
	}

	return s.writeLogged(ctx, "record the new primary",
		"REPLACE INTO drover.state (id, format, epoch, name, server_id, alone, fork) VALUES (1, ?, ?, ?, ?, ?, ?)",
		recordFormat, max(after+1, uint64(time.Now().UnixMilli())), s.Name, s.ID, mode, s.History.String())
}

// markAlone stores the mode in the record of the primary s.
func (s *server) markAlone(ctx context.Context, mode topology.AloneMode) error {
	return s.writeLogged(ctx, "record whether it is alone", "UPDATE drover.state SET alone=?", mode)
}
