package mariadb

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A server is a configured database server, our session with it, and its state (facts) as server.look last read it.
type server struct {
	Member
	*session.Session
	dialect dialect
	facts
	err error // why it can't be used; nil: it answers

	nextLogin error // why a new session fails while this one works; see tryLogins

	polls struct{ facts, primary, mark, events []sqlconn.Query } // the last queries of each; see Session.Batch
}

type facts struct {
	id       uint32
	writable bool
	semiSync bool // its commits wait for a replica
	waiting  bool // a commit is waiting for a replica
	ackers   int  // replicas that are connected to acknowledge them
	// witness is rpl_semi_sync_slave_enabled. Drover sets it only on a replica that has caught up, and a restart clears it.
	// So a witness still has every commit that it ever acknowledged.
	witness  bool
	acking   bool // semi-sync is active: the IO thread has started since witness was set
	cloning  bool // its data is incomplete
	verified bool // it has TLS, and is new enough to prove its certificate by the client's password
	history  gtid.List
	applied  gtid.List
	slavePos gtid.List
	record   record
	source   source

	// Only MySQL has these.
	uuid      string
	purged    gtid.List // the part of its history that is in no binary log
	ajar      bool      // read_only is on, but super_read_only is off
	anonymous bool      // gtid_mode is not ON
	encrypts  bool      // it has TLS
}

// A source is the server that a replica reads from. Without one, host is empty.
type source struct {
	host      string
	port      int
	id        uint32
	io        string // Yes, No, Connecting or Preparing
	applying  bool
	byGTID    bool
	filter    string // the name of a replication filter that is set
	received  gtid.List
	ioErrno   uint64
	ioError   string
	sqlError  string
	relayFile string
	relayPos  uint64
	logFile   string // the source's binary log, which it has read up to logPos
	logPos    uint64
}

func (s *source) running() bool { return s.io == "Yes" && s.applying }

// verifies reports whether s and its client programs can verify the TLS certificate of the other server. That needs TLS and
// MariaDB 11.4 or later on both. From 11.4 on clients verify by default, and 10.11 has no TLS by default.
func (s *server) verifies(other *server) bool { return s.verified && other.verified }

// look refreshes s.facts. If that fails, it sets s.err, and the server counts as down until it is reconnected.
func (s *server) look(ctx context.Context) error {
	if s.err == nil {
		ctx, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
		defer cancel()
		s.Batch(ctx, &s.polls.facts, func(ctx context.Context) { s.facts, s.err = s.dialect.readFacts(ctx, s.Session) })
	}
	if s.err != nil {
		return fmt.Errorf("%s: %s", s.Name, session.Brief(s.err))
	}
	return nil
}

func (mariaDB) readFacts(ctx context.Context, s *session.Session) (f facts, err error) {
	r, err := s.ReplicaStatus(ctx)
	if err != nil {
		return facts{}, err
	}
	received, err := gtid.Parse(r["Gtid_IO_Pos"])
	if err != nil {
		return facts{}, err
	}
	f.source = newSource(r, received, r["Using_Gtid"] == "Slave_Pos")
	v, err := s.One(ctx, `SELECT @@global.server_id id, @@read_only IN ('0', 'OFF') writable, @@rpl_semi_sync_master_enabled semi,
		@@rpl_semi_sync_slave_enabled witness, @@gtid_binlog_pos binlog, @@gtid_slave_pos slave, @@gtid_binlog_state state,
		@@have_ssl tls,
		(SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name=?) cloning`, session.CloningMark)
	if err != nil {
		return facts{}, err
	}
	if err := f.readSemiSync(ctx, s, v); err != nil {
		return facts{}, err
	}
	f.id, f.writable, f.cloning = uint32(v.Uint("id")), v["writable"] == "1", v["cloning"] == "1"
	f.verified = s.Version.AtLeast(11, 4, 0) && v["tls"] == "YES"
	binlog, err1 := gtid.Parse(v["binlog"])
	slave, err2 := gtid.Parse(v["slave"])
	state, err3 := gtid.Parse(v["state"])
	f.slavePos, f.applied, f.history = slave, gtid.Farthest(binlog, slave), append(state, state.Lacks(slave)...)
	if !f.cloning {
		f.record, err = readRecord(ctx, s)
	}
	if err := errors.Join(err, err1, err2, err3); err != nil {
		return facts{}, err
	}
	return f, nil
}

// readSemiSync sets the facts about semi-sync. v has the two variables that enable it, as semi and witness.
func (f *facts) readSemiSync(ctx context.Context, s *session.Session, v sqlconn.Row) error {
	status, err := s.Variables(ctx, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync%'")
	f.semiSync, f.witness = v["semi"] == "1" && status[s.Spell("Rpl_semi_sync_master_status")] == "ON", v["witness"] == "1"
	f.ackers, f.acking = int(status.Uint(s.Spell("Rpl_semi_sync_master_clients"))), status[s.Spell("Rpl_semi_sync_slave_status")] == "ON"
	f.waiting = status.Uint(s.Spell("Rpl_semi_sync_master_wait_sessions")) > 0
	return err
}

func newSource(r sqlconn.Row, received gtid.List, byGTID bool) source {
	return source{
		host: r["Master_Host"], port: int(r.Uint("Master_Port")), id: uint32(r.Uint("Master_Server_Id")),
		io: r["Slave_IO_Running"], applying: r["Slave_SQL_Running"] == "Yes", byGTID: byGTID, received: received, filter: filterIn(r),
		ioErrno: r.Uint("Last_IO_Errno"), ioError: r["Last_IO_Error"], sqlError: r["Last_SQL_Error"],
		relayFile: r["Relay_Log_File"], relayPos: r.Uint("Relay_Log_Pos"), logFile: r["Master_Log_File"], logPos: r.Uint("Read_Master_Log_Pos"),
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

// usable reports whether the server answers and has the cluster's data.
func (s *server) usable() bool { return s.err == nil && s.record.epoch > 0 }

// claims reports whether the server's own copy of the table drover.state names it as the primary.
func (s *server) claims() bool { return s.usable() && s.record.serverID == s.id }

func (s *server) follows(other *server) bool {
	a, err := netip.ParseAddr(s.source.host)
	return err == nil && a == other.Address
}

// errant reports whether s is a replica with transactions that were written on it directly.
func (s *server) errant() bool {
	return s.source.host != "" && !s.claims() && slices.ContainsFunc(s.applied, func(g gtid.ID) bool { return s.wrote(g) && !s.slavePos.Has(g) })
}

// wrote reports whether the transactions g originated on this server.
func (f *facts) wrote(g gtid.ID) bool {
	if source := g.Interval.Source; source != "" {
		return f.uuid != "" && strings.HasPrefix(source, f.uuid)
	}
	return g.Server == f.id
}

// written returns the GTIDs in l that originated on this server, as a primary or as a replica.
func (f *facts) written(l gtid.List) gtid.List {
	return slices.DeleteFunc(slices.Clone(l), func(g gtid.ID) bool { return !f.wrote(g) })
}

// strays identifies the transactions of an errant replica: on MariaDB by its position, and on MySQL by their set.
func (s *server) strays() gtid.List {
	if s.applied.IsSet() {
		return s.slavePos.Lacks(s.applied)
	}
	return s.applied
}

// reach returns the position up to which s has received the primary's transactions, its relay log included.
func (s *server) reach() gtid.List {
	if s.errant() {
		return gtid.Farthest(s.source.received, s.slavePos)
	}
	return gtid.Farthest(s.applied, s.source.received)
}

// holds returns the server's GTID history, its relay log included.
func (s *server) holds() gtid.List { return slices.Concat(s.history, s.source.received) }

// shared returns the part of the primary's GTID history that s may legitimately have. That is all of it, unless s has missed
// this primary's promotion. Then it is the history at the time of the promotion.
func (s *server) shared(primary *server) gtid.List {
	if s.usable() && s.record.epoch < primary.record.epoch && !s.follows(primary) {
		return primary.record.fork
	}
	return primary.history
}

// own returns the GTIDs in the history of s that the given history lacks. Each is the last of a run of transactions that
// only s has.
func (s *server) own(history gtid.List) gtid.List {
	if s.history.IsSet() {
		return history.Lacks(s.history)
	}
	return slices.DeleteFunc(history.Lacks(s.history), func(g gtid.ID) bool { return g.Server != s.id && !slices.Contains(s.applied, g) })
}
