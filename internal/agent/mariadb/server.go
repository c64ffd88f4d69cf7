package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A server is a configured database server, our session with it, and its state as server.refresh last read it.
type server struct {
	topology.State
	*session.Session
	dialect dialect

	readAt time.Time // of the facts
	pinged gtid.List // the position at the last ping, if that is newer than the facts

	polls struct{ facts, primary, mark, events, own []sqlconn.Query } // the last queries of each poll; see Session.Batch
}

// newServer returns a server that is not connected yet.
func newServer(m Member) *server {
	return &server{State: topology.State{Member: m, Err: errNotConnected}}
}

// verifies reports whether s and its client programs can verify the TLS certificate of the other
// server. That needs TLS and MariaDB 11.4 or later on both. From 11.4 on clients verify by default,
// and 10.11 has no TLS by default.
func (s *server) verifies(other *server) bool { return s.VerifiableTLS && other.VerifiableTLS }

// refresh rereads s.Facts. If that fails, it sets s.Err, and the server counts as down until it is reconnected.
func (s *server) refresh(ctx context.Context) error {
	s.readAt = time.Now()
	s.pinged = nil

	if s.Err == nil {
		ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
		defer cancel()
		s.Batch(ctx, &s.polls.facts, func(ctx context.Context) { s.Facts, s.Err = s.dialect.readFacts(ctx, s.Session) })
	}

	if s.Err != nil {
		return fmt.Errorf("%s: %s", s.Name, session.Brief(s.Err))
	}

	return nil
}

func (mariaDB) readFacts(ctx context.Context, s *session.Session) (f topology.Facts, err error) {
	r, err := s.ReplicaStatus(ctx)
	if err != nil {
		return topology.Facts{}, err
	}

	received, err := gtid.Parse(r["Gtid_IO_Pos"])
	if err != nil {
		return topology.Facts{}, err
	}

	f.Source = newSource(r, received, r["Using_Gtid"] == "Slave_Pos")

	v, err := s.One(ctx, `SELECT @@global.server_id id, @@read_only IN ('0', 'OFF') writable, @@rpl_semi_sync_master_enabled semi,
		@@rpl_semi_sync_slave_enabled witness, @@gtid_binlog_pos binlog, @@gtid_slave_pos slave, @@gtid_binlog_state state,
		@@have_ssl tls,
		(SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name=?) cloning`, session.CloningMark)
	if err != nil {
		return topology.Facts{}, err
	}

	if err := readSemiSync(ctx, s, v, &f); err != nil {
		return topology.Facts{}, err
	}

	f.ID = uint32(v.Uint("id"))
	f.Writable = v["writable"] == "1"
	f.Cloning = v["cloning"] == "1"
	f.VerifiableTLS = s.Version.AtLeast(11, 4, 0) && v["tls"] == "YES"

	binlog, err1 := gtid.Parse(v["binlog"])
	slave, err2 := gtid.Parse(v["slave"])
	state, err3 := gtid.Parse(v["state"])

	f.SlavePos = slave
	f.Applied = gtid.Farthest(binlog, slave)
	f.History = append(state, state.Lacks(slave)...)

	if !f.Cloning {
		f.Record, err = readRecord(ctx, s)
	}

	if err := errors.Join(err, err1, err2, err3); err != nil {
		return topology.Facts{}, err
	}

	return f, nil
}

// readSemiSync sets the facts about semi-sync. v has the two variables that enable it, as semi and witness.
func readSemiSync(ctx context.Context, s *session.Session, v sqlconn.Row, f *topology.Facts) error {
	status, err := s.Variables(ctx, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync%'")
	f.SemiSync = v["semi"] == "1" && status[s.Spell("Rpl_semi_sync_master_status")] == "ON"
	f.Witness = v["witness"] == "1"
	f.AckerCount = int(status.Uint(s.Spell("Rpl_semi_sync_master_clients")))
	f.Acking = status[s.Spell("Rpl_semi_sync_slave_status")] == "ON"
	f.Waiting = status.Uint(s.Spell("Rpl_semi_sync_master_wait_sessions")) > 0

	return err
}

func newSource(r sqlconn.Row, received gtid.List, byGTID bool) topology.Source {
	return topology.Source{
		Host:      r["Master_Host"],
		Port:      int(r.Uint("Master_Port")),
		ID:        uint32(r.Uint("Master_Server_Id")),
		IO:        r["Slave_IO_Running"],
		Applying:  r["Slave_SQL_Running"] == "Yes",
		ByGTID:    byGTID,
		Received:  received,
		Filter:    filterIn(r),
		IOErrno:   r.Uint("Last_IO_Errno"),
		IOError:   r["Last_IO_Error"],
		SQLError:  r["Last_SQL_Error"],
		RelayFile: r["Relay_Log_File"],
		RelayPos:  r.Uint("Relay_Log_Pos"),
		LogFile:   r["Master_Log_File"],
		LogPos:    r.Uint("Read_Master_Log_Pos"),
	}
}

// filters are the replication filters, as SHOW SLAVE STATUS spells them.
var filters = []string{
	"Replicate_Do_DB", "Replicate_Ignore_DB", "Replicate_Do_Table", "Replicate_Ignore_Table",
	"Replicate_Wild_Do_Table", "Replicate_Wild_Ignore_Table", "Replicate_Rewrite_DB",
}

// filterIn returns the name of a filter that is set in a row of SHOW SLAVE STATUS, or "".
func filterIn(r sqlconn.Row) string {
	if i := slices.IndexFunc(filters, func(name string) bool { return r[name] != "" }); i >= 0 {
		return strings.ToLower(filters[i])
	}
	return ""
}

// sharedHistory returns the part of the primary's GTID history that s may legitimately have. That
// is all of it, unless s has missed this primary's promotion. Then it is the history at the time of
// the promotion.
func (s *server) sharedHistory(primary *server) gtid.List {
	if s.Usable() && s.Record.Epoch < primary.Record.Epoch && !s.Follows(primary.Address) {
		return primary.Record.Fork
	}
	return primary.History
}

// extraGTIDs returns the GTIDs in the history of s that the given history lacks. Each is the last
// of a run of transactions that only s has.
func (s *server) extraGTIDs(history gtid.List) gtid.List {
	if s.History.IsSet() {
		return history.Lacks(s.History)
	}
	return slices.DeleteFunc(history.Lacks(s.History), func(g gtid.ID) bool {
		return g.Server != s.ID && !slices.Contains(s.Applied, g)
	})
}

// divergedFrom reports whether s has transactions that it does not share with the primary.
func (s *server) divergedFrom(primary *server) bool {
	return len(s.extraGTIDs(s.sharedHistory(primary))) > 0
}
