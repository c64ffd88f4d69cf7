package mariadb

import (
	"context"
	"fmt"
	"io"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A dialect is all that differs between MariaDB and MySQL. The proofs, the election and the order of the steps are the
// same for both. The methods of mySQL are in the files mysql_*.go; those of mariaDB are beside their callers.
type dialect interface {
	readFacts(ctx context.Context, s *session.Session) (topology.Facts, error)
	// positionColumns returns the columns binlog and slave for a SELECT. Together they are the position of the data.
	positionColumns() string
	// override runs job, whose statements may write although s is read-only.
	override(ctx context.Context, s *server, job func() error) error
	// confirmsAtShutdown reports whether a clean shutdown tells clients that their waiting commits have succeeded.
	confirmsAtShutdown() bool

	setupDialect
	replicaDialect
	binlogDialect
	cloneDialect
	passwordDialect
}

// A setupDialect has the steps of init.
type setupDialect interface {
	// checkServer returns an error if s, whose variables are now, uses a feature that rules out a failover.
	checkServer(ctx context.Context, s *server, now sqlconn.Row) error
	// settings returns the settings that init writes and verifies, apart from server_id and skip_name_resolve.
	settings(c *Cluster, now sqlconn.Row) []setting
	// safety returns the settings without which a commit can be lost.
	safety() []setting
	// startup returns the option file's group, and the settings that init writes without verifying them.
	startup() (group string, list []setting)
	// overridden returns the variables that Drover sets by role, and that SET PERSIST has fixed on s.
	overridden(ctx context.Context, s *server) ([]string, error)
	hazards() []hazard
	createAccounts(ctx context.Context, c *Cluster) error
}

// A replicaDialect has the steps of a change of roles.
type replicaDialect interface {
	// dropPartial ends an applier that waits for the rest of a transaction from a source that is gone.
	dropPartial(ctx context.Context, s *server) error
	// changeSource makes s, whose replication is stopped, receive from primary.
	changeSource(ctx context.Context, c *Cluster, s, primary *server) error
	// startApplier starts the SQL thread of s, unless changeSource has done that.
	startApplier(ctx context.Context, s *server) error
	// witnessStatement returns the statement that makes a replica a witness, or ends that. It does
	// not stop acknowledgements.
	witnessStatement(on bool) string
	// resumeRelayLog starts the SQL thread of s, whose threads are both stopped, and keeps the relay log.
	resumeRelayLog(ctx context.Context, s *server) error
	// cycleSemiSync turns semi-sync off and on again on the primary p.
	cycleSemiSync(ctx context.Context, p *server) error
	// listEvents returns the query for readEvents.
	listEvents() string
	// alterEvent runs an ALTER EVENT statement, and keeps the event's character sets and time of change.
	alterEvent(ctx context.Context, s *server, e sqlconn.Row, statement string) error
}

// A binlogDialect finds, saves and forgets the transactions that only one server has.
type binlogDialect interface {
	// findTail returns the transactions of s that are not in the history that it shares with the primary.
	findTail(ctx context.Context, s *server, shared gtid.List) (tail, error)
	// saveTail writes the local server's transactions t to w, as SQL.
	saveTail(ctx context.Context, c *Cluster, t tail, w io.Writer) error
	// rewind removes t, which holds only heartbeats, from the history of s. history is the primary's.
	rewind(ctx context.Context, s *server, t tail, history gtid.List) error
	// findUpkeep describes the errant transactions of s if all are maintenance statements, and
	// otherwise returns nil. With a primary p, those are the transactions that p lacks. A mark,
	// which may be zero, shortens the search.
	findUpkeep(ctx context.Context, s, p *server, mark logMark) *upkeep
	// forgetUpkeep removes u from the history of the locked replica s, and keeps its relay log.
	forgetUpkeep(ctx context.Context, s *server, u *upkeep) error
	// setHistory empties the binary log of s, sets its position, and drops the database session.CloningMark.
	setHistory(ctx context.Context, s *server, history, position gtid.List) error
}

// A cloneDialect has the steps before and after package clone loads a copy.
type cloneDialect interface {
	// prepareClone prepares the local server for data at the given position.
	prepareClone(ctx context.Context, c *Cluster, position gtid.List) error
	// parkLoadedEvents disables the events that a clone has loaded.
	parkLoadedEvents(ctx context.Context, s *server) error
}

// chooseDialect returns the dialect of a server's flavor.
func chooseDialect(f flavor.Flavor) dialect {
	if f == flavor.MySQL {
		return mySQL{}
	}
	return mariaDB{}
}

// mariaDB is the dialect of MariaDB 10.11 and later.
type mariaDB struct{}

func (mariaDB) confirmsAtShutdown() bool { return false }

// override has nothing to do, because read_only does not apply to Drover's account.
func (mariaDB) override(_ context.Context, _ *server, job func() error) error { return job() }

// control runs fixed statements that are written for MariaDB, as Do does.
func (s *server) control(ctx context.Context, step, statements string, args ...any) error {
	return s.Do(ctx, step, s.Spell(statements), args...)
}

// writeLocal runs statements that change data on this server only, even if it is read-only.
func (s *server) writeLocal(ctx context.Context, step, statements string, args ...any) error {
	return s.dialect.override(ctx, s, func() error { return s.Do(ctx, step, statements, args...) })
}

// Flavor returns the local server's flavor. If no server has answered, it returns the flavor that is installed.
func (c *Cluster) Flavor() flavor.Flavor {
	for _, s := range append(servers{c.self}, c.servers...) {
		if s != nil && s.Session != nil {
			return s.Version.Flavor
		}
	}
	return c.config.Flavor()
}

// refuseMixed drops the servers whose flavor is not the local server's, and returns the error of the last one.
func (c *Cluster) refuseMixed() (err error) {
	for _, s := range c.servers {
		if s.Err == nil && c.self.Err == nil && s.Version.Flavor != c.self.Version.Flavor {
			err = session.UnsupportedError{Err: fmt.Errorf("%s runs %s and %s runs %s: all servers need the same one",
				s.Name, s.Version.Flavor, c.self.Name, c.self.Version.Flavor)}
			s.markDown(err)
		}
	}

	return err
}
