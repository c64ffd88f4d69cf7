package mariadb

import (
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Route is the way in which restored tables reach the binary logs, and with them the replicas.
type Route string

// The ways in which restored tables reach the binary logs, and with them the replicas.
const (
	// Renamed logs the staging of the tables and one RENAME TABLE. It is unsafe with a replication filter, which would
	// drop the staging and pass the rename.
	Renamed Route = ""
	// Refilled logs only statements that name the restored tables, which every filter treats like
	// the site's own statements.
	Refilled Route = "refilled"
	// Unlogged logs nothing: the server's own filter leaves the database out.
	Unlogged Route = "unlogged"
)

// Replicas is what the agents have reported about their servers' replication filters.
type Replicas struct {
	Plain    []uint32 // the server_id of each replica without a filter
	Filtered bool     // some replica has a filter
}

// route picks how the tables that l restores reach the replicas. A primary can't see its replicas'
// replication filters, so route assumes that a replica has a filter unless its agent has reported
// otherwise.
func (t *Transfer) route(ctx context.Context, l *Load) (Route, error) {
	r, err := t.Live.row(ctx, "SELECT @@log_bin logs, "+t.Live.sql.everConnected+
		" + (SELECT COUNT(*) FROM mysql.user WHERE repl_slave_priv='Y' AND super_priv='N') signs")
	if err != nil || t.Beside || r["logs"] == "0" {
		return Renamed, err
	}

	filter, err := t.Live.LogFilter(ctx)
	if err != nil {
		return Renamed, err
	}

	connected, err := t.Live.rows(ctx, t.Live.sql.replicas)
	if err != nil {
		return Renamed, fmt.Errorf("list the replicas: %w", err)
	}

	hasUnknownReplica := slices.ContainsFunc(connected, func(r sqlconn.Row) bool {
		return !slices.Contains(t.Replicas.Plain, uint32(r.Int("server_id")))
	})

	// An earlier connection or a replication account is a sign of a replica that may come back.
	hasAbsentReplica := r.Int("signs") > 0 && len(connected) == 0 && len(t.Replicas.Plain) == 0

	switch {
	case !filter.Logs(l.Database):
		return Unlogged, nil
	case !filter.Logs(l.New), t.Replicas.Filtered, hasUnknownReplica, hasAbsentReplica:
		return Refilled, nil
	}

	return Renamed, nil
}

// logging returns the statement that turns the session's binary logging on or off.
func logging(on bool) statement { return plain("SET sql_log_bin=%t", on) }

// setUpSession prepares a session for restoring tables.
func (l *Load) setUpSession(ctx context.Context, c *Conn) error { return c.exec(ctx, l.settings(c)...) }

// settings returns the statements of setUpSession. They turn foreign key checks off, so tables may come in any order.
// They set binlog_format=ROW, so the replicas' own settings can't change the rows.
func (l *Load) settings(c *Conn) []string {
	return []string{
		string(logging(l.Route == Renamed).Text),
		"SET binlog_format=ROW, foreign_key_checks=0, innodb_strict_mode=0, " + c.sql.loading,
	}
}
