package mariadb

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"
)

// A server is a configured database server, our session with it, and its state (facts) as server.look last read it.
type server struct {
	Member
	*session
	facts
	err error // why it can't be used; nil: it answers

	nextLogin error // why a new session fails while this one works; see tryLogins

	polls struct{ facts, primary, mark, events []query } // the last queries of each; see together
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
	history  gtids
	applied  gtids
	slavePos gtids
	record   record
	source   source

	// Only MySQL has these.
	uuid      string
	purged    gtids // the part of its history that is in no binary log
	ajar      bool  // read_only is on, but super_read_only is off
	anonymous bool  // gtid_mode is not ON
	encrypts  bool  // it has TLS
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
	received  gtids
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
		ctx, cancel := context.WithTimeout(ctx, answerTimeout)
		defer cancel()
		s.together(ctx, &s.polls.facts, func(ctx context.Context) { s.facts, s.err = s.dialect.readFacts(ctx, s.session) })
	}
	if s.err != nil {
		return fmt.Errorf("%s: %s", s.Name, brief(s.err))
	}
	return nil
}

func (mariaDB) readFacts(ctx context.Context, s *session) (f facts, err error) {
	r, err := s.replicaStatus(ctx)
	if err != nil {
		return facts{}, err
	}
	received, err := parseGTIDs(r["Gtid_IO_Pos"])
	if err != nil {
		return facts{}, err
	}
	f.source = newSource(r, received, r["Using_Gtid"] == "Slave_Pos")
	v, err := s.one(ctx, `SELECT @@global.server_id id, @@read_only IN ('0', 'OFF') writable, @@rpl_semi_sync_master_enabled semi,
		@@rpl_semi_sync_slave_enabled witness, @@gtid_binlog_pos binlog, @@gtid_slave_pos slave, @@gtid_binlog_state state,
		@@have_ssl tls,
		(SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name=?) cloning`, cloningMark)
	if err != nil {
		return facts{}, err
	}
	if err := f.readSemiSync(ctx, s, v); err != nil {
		return facts{}, err
	}
	f.id, f.writable, f.cloning = uint32(v.number("id")), v["writable"] == "1", v["cloning"] == "1"
	f.verified = s.version.AtLeast(11, 4, 0) && v["tls"] == "YES"
	binlog, err1 := parseGTIDs(v["binlog"])
	slave, err2 := parseGTIDs(v["slave"])
	state, err3 := parseGTIDs(v["state"])
	f.slavePos, f.applied, f.history = slave, farthest(binlog, slave), append(state, state.lacks(slave)...)
	if !f.cloning {
		f.record, err = readRecord(ctx, s)
	}
	if err := errors.Join(err, err1, err2, err3); err != nil {
		return facts{}, err
	}
	return f, nil
}

// readSemiSync sets the facts about semi-sync. v has the two variables that enable it, as semi and witness.
func (f *facts) readSemiSync(ctx context.Context, s *session, v row) error {
	status, err := s.variables(ctx, "SHOW GLOBAL STATUS LIKE 'Rpl_semi_sync%'")
	f.semiSync, f.witness = v["semi"] == "1" && status[s.spell("Rpl_semi_sync_master_status")] == "ON", v["witness"] == "1"
	f.ackers, f.acking = int(status.number(s.spell("Rpl_semi_sync_master_clients"))), status[s.spell("Rpl_semi_sync_slave_status")] == "ON"
	f.waiting = status.number(s.spell("Rpl_semi_sync_master_wait_sessions")) > 0
	return err
}

var mariaDBColumns = strings.NewReplacer("Replica_", "Slave_", "Source_", "Master_")

// replicaStatus returns the row of SHOW SLAVE STATUS, with MariaDB's column names.
func (s *session) replicaStatus(ctx context.Context) (row, error) {
	r, err := s.one(ctx, s.spell("SHOW SLAVE STATUS"))
	renamed := make(row, len(r))
	for name, value := range r {
		renamed[mariaDBColumns.Replace(name)] = value
	}
	return renamed, err
}

func newSource(r row, received gtids, byGTID bool) source {
	return source{
		host: r["Master_Host"], port: int(r.number("Master_Port")), id: uint32(r.number("Master_Server_Id")),
		io: r["Slave_IO_Running"], applying: r["Slave_SQL_Running"] == "Yes", byGTID: byGTID, received: received, filter: filterIn(r),
		ioErrno: r.number("Last_IO_Errno"), ioError: r["Last_IO_Error"], sqlError: r["Last_SQL_Error"],
		relayFile: r["Relay_Log_File"], relayPos: r.number("Relay_Log_Pos"), logFile: r["Master_Log_File"], logPos: r.number("Read_Master_Log_Pos"),
	}
}

// filters are the replication filters, as SHOW SLAVE STATUS spells them.
var filters = []string{
	"Replicate_Do_DB", "Replicate_Ignore_DB", "Replicate_Do_Table", "Replicate_Ignore_Table",
	"Replicate_Wild_Do_Table", "Replicate_Wild_Ignore_Table", "Replicate_Rewrite_DB",
}

// filterIn returns the name of a filter that is set in a row of SHOW SLAVE STATUS, or "".
func filterIn(r row) string {
	if i := slices.IndexFunc(filters, func(name string) bool { return r[name] != "" }); i >= 0 {
		return strings.ToLower(filters[i])
	}
	return ""
}

// do runs statements. Its error names the step and not the statements, which may hold a password.
func (s *server) do(ctx context.Context, step, statements string, args ...any) error {
	if err := s.exec(ctx, statements, args...); err != nil {
		return fmt.Errorf("%s: %s: %w", s.Name, step, err)
	}
	return nil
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
	return s.source.host != "" && !s.claims() && slices.ContainsFunc(s.applied, func(g gtid) bool { return s.wrote(g) && !s.slavePos.has(g) })
}

// wrote reports whether the transactions g originated on this server.
func (f *facts) wrote(g gtid) bool {
	if source := g.interval.Source; source != "" {
		return f.uuid != "" && strings.HasPrefix(source, f.uuid)
	}
	return g.server == f.id
}

// written returns the GTIDs in l that originated on this server, as a primary or as a replica.
func (f *facts) written(l gtids) gtids {
	return slices.DeleteFunc(slices.Clone(l), func(g gtid) bool { return !f.wrote(g) })
}

// strays identifies the transactions of an errant replica: on MariaDB by its position, and on MySQL by their set.
func (s *server) strays() gtids {
	if s.applied.isSet() {
		return s.slavePos.lacks(s.applied)
	}
	return s.applied
}

// reach returns the position up to which s has received the primary's transactions, its relay log included.
func (s *server) reach() gtids {
	if s.errant() {
		return farthest(s.source.received, s.slavePos)
	}
	return farthest(s.applied, s.source.received)
}

// holds returns the server's GTID history, its relay log included.
func (s *server) holds() gtids { return slices.Concat(s.history, s.source.received) }

// shared returns the part of the primary's GTID history that s may legitimately have. That is all of it, unless s has missed
// this primary's promotion. Then it is the history at the time of the promotion.
func (s *server) shared(primary *server) gtids {
	if s.usable() && s.record.epoch < primary.record.epoch && !s.follows(primary) {
		return primary.record.fork
	}
	return primary.history
}

// own returns the GTIDs in the history of s that the given history lacks. Each is the last of a run of transactions that
// only s has.
func (s *server) own(history gtids) gtids {
	if s.history.isSet() {
		return history.lacks(s.history)
	}
	return slices.DeleteFunc(history.lacks(s.history), func(g gtid) bool { return g.server != s.id && !slices.Contains(s.applied, g) })
}
