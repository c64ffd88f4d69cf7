package mariadb

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// mySQL is the dialect of MySQL 8.0 and 8.4.
type mySQL struct{}

func (mySQL) confirmsAtShutdown() bool { return true }

// errSourceBinlogGone is the number under which a MySQL replica reports its source's sqlconn.CodeBinlogGone.
const errSourceBinlogGone = 13114

func (mySQL) readFacts(ctx context.Context, s *session.Session) (f topology.Facts, err error) {
	r, err := s.ReplicaStatus(ctx)
	if err != nil {
		return topology.Facts{}, err
	}

	received, err1 := gtid.Parse(r["Retrieved_Gtid_Set"])
	f.Source = newSource(r, received, r["Auto_Position"] == "1")
	if f.Source.IOErrno == errSourceBinlogGone {
		f.Source.IOErrno = sqlconn.CodeBinlogGone
	}

	if strings.HasPrefix(f.Source.SQLError, "Coordinator stopped") { // which says only that a worker has failed
		worker, _ := s.One(ctx, "SELECT MAX(last_error_message) text FROM performance_schema.replication_applier_status_by_worker")
		f.Source.SQLError = cmp.Or(worker["text"], f.Source.SQLError)
	}

	const query = `SELECT @@global.server_id id, @@server_uuid uuid, @@read_only closed, @@super_read_only sealed, @@gtid_mode mode,
		@@global.gtid_owned owned, @@global.gtid_purged purged, @@ssl_cert tls,
		(SELECT COUNT(*) FROM information_schema.schemata WHERE schema_name=?) cloning`
	v, err := s.One(ctx, query+", @@rpl_semi_sync_source_enabled semi, @@rpl_semi_sync_replica_enabled AND NOT "+withdrawn+" witness", session.CloningMark)
	if sqlconn.IsError(err, sqlconn.CodeUnknownVariable) { // init has yet to load the plugins
		v, err = s.One(ctx, query, session.CloningMark)
	}
	if err != nil {
		return topology.Facts{}, err
	}

	// A commit moves from gtid_owned to gtid_executed, so this order misses none.
	executed, err2 := s.ExecutedGTIDs(ctx)
	purged, err3 := gtid.Parse(v["purged"])
	if err := errors.Join(err1, err2, err3, readSemiSync(ctx, s, v, &f)); err != nil {
		return topology.Facts{}, err
	}

	f.ID = uint32(v.Uint("id"))
	f.UUID = v["uuid"]
	f.Writable = v["closed"] == "0"
	f.Cloning = v["cloning"] == "1"
	f.SuperWritable = !f.Writable && v["sealed"] == "0"
	f.Anonymous = v["mode"] != "ON"
	f.HasTLS = v["tls"] != ""
	f.Purged = purged

	if !f.Cloning {
		if f.Record, err = readRecord(ctx, s); err != nil {
			return topology.Facts{}, err
		}
	}

	err = setPosition(&f, executed, v["owned"])
	return f, err
}

func (mySQL) positionColumns() string { return "@@global.gtid_executed binlog, '' slave" }

var ownerPattern = lazy.Compile(`#\d+`)

// setPosition sets the GTIDs in f from gtid_executed and gtid_owned.
//
// A commit that waits for a replica is in the binary log, and a restart completes it, but MySQL
// lists it only as owned. A replica's own transactions are legitimate only if its primary had them
// when it was promoted.
func setPosition(f *topology.Facts, executed gtid.List, owned string) error {
	if f.Anonymous || f.Source.Exists() {
		owned = ""
	}

	pending, err := gtid.Parse(ownerPattern.ReplaceAllString(owned, ""))
	f.History = gtid.Farthest(executed, f.Written(pending))
	f.Applied = f.History

	writtenSinceFork := f.Record.Fork.Lacks(f.Written(f.History))
	f.SlavePos = writtenSinceFork.Lacks(f.History)

	return err
}

// override turns super_read_only off while job runs. read_only stays on. If turning it on again
// fails, the agent does that.
func (mySQL) override(ctx context.Context, s *server, job func() error) error {
	r, err := s.One(ctx, "SELECT @@super_read_only sealed")
	if err != nil {
		return fmt.Errorf("%s: %w", s.Name, err)
	}
	if r["sealed"] == "0" {
		return job()
	}

	if err := s.Do(ctx, "allow Drover to write", "SET GLOBAL super_read_only=0"); err != nil {
		return err
	}

	err = job()
	_ = s.makeReadOnly(context.WithoutCancel(ctx))
	return err
}

func (mySQL) changeSource(ctx context.Context, c *Cluster, s, primary *server) error {
	// A retry count of 0 means no limit. MySQL 8.4 gives up after ten attempts by default.
	return s.Do(ctx, "replicate from "+primary.Name,
		`CHANGE REPLICATION SOURCE TO source_host=?, source_port=?, source_user=?, source_password=?,
		source_auto_position=1, source_connect_retry=1, source_retry_count=0, source_heartbeat_period=1, source_ssl=?;
		START REPLICA IO_THREAD`,
		primary.Address.String(), c.config.AdminPort, replicaAccount, c.secret.password(replicaAccount), primary.HasTLS)
}

// withdrawn is true on a replica that is no witness, although it has semi-sync on. Turning
// semi-sync off would make its IO thread fail at the next reconnect. So the mark is a bit of the
// trace level that MySQL does not use, and that a restart clears too.
const withdrawn = "@@rpl_semi_sync_replica_trace_level & 256"

func (mySQL) witnessStatement(on bool) string {
	if on {
		return "SET GLOBAL rpl_semi_sync_replica_enabled=1, GLOBAL rpl_semi_sync_replica_trace_level=@@rpl_semi_sync_replica_trace_level & ~256"
	}
	return "SET GLOBAL rpl_semi_sync_replica_trace_level=@@rpl_semi_sync_replica_trace_level | 256"
}

// startApplier is a step of its own, so that a switchover need not pause writes for it. MySQL syncs
// its disk for each worker.
func (m mySQL) startApplier(ctx context.Context, s *server) error { return m.resumeRelayLog(ctx, s) }

func (mySQL) resumeRelayLog(ctx context.Context, s *server) error {
	return s.Do(ctx, "apply its relay log", "START REPLICA SQL_THREAD")
}

// cycleSemiSync may leave semi-sync off if Drover dies. The primary's agent then turns it on, and no replica becomes a
// witness before that.
func (mySQL) cycleSemiSync(ctx context.Context, p *server) error {
	return p.Do(context.WithoutCancel(ctx), "free its commits",
		"SET GLOBAL rpl_semi_sync_source_enabled=0; DO SLEEP(0.01); SET GLOBAL rpl_semi_sync_source_enabled=1")
}
