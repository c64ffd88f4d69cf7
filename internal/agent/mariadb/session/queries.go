package session

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// CloningMark is the name of an empty database that marks an unfinished clone: the data does not match the GTID
// position.
const CloningMark = "drover_cloning"

// UserSchemas is an SQL condition, without its left side, that selects the names of the site's databases. MariaDB
// lists a stray folder of its data directory, such as lost+found, with the prefix #mysql50#.
const UserSchemas = "NOT RLIKE '^(mysql|information_schema|performance_schema|sys|#mysql50#.*|" + CloningMark + ")$'"

// ConnectionID returns the number by which KILL names the session.
func (s *Session) ConnectionID(ctx context.Context) (uint64, error) {
	r, err := s.One(ctx, "SELECT CONNECTION_ID() id")
	return r.Uint("id"), err
}

// Guard returns a guard that watches the server through this session.
func (s *Session) Guard() giveway.Guard {
	return func(ctx context.Context, query string) ([]sqlconn.Row, error) { return s.Query(ctx, query) }
}

// Databases returns the names of the site's databases.
func (s *Session) Databases(ctx context.Context) ([]string, error) {
	return s.Column(ctx, "name", "SELECT schema_name name FROM information_schema.schemata WHERE schema_name "+UserSchemas)
}

var mariaDBColumns = strings.NewReplacer("Replica_", "Slave_", "Source_", "Master_")

// ReplicaStatus returns the row of SHOW SLAVE STATUS, with MariaDB's column names.
func (s *Session) ReplicaStatus(ctx context.Context) (sqlconn.Row, error) {
	r, err := s.One(ctx, s.Spell("SHOW SLAVE STATUS"))
	renamed := make(sqlconn.Row, len(r))
	for name, value := range r {
		renamed[mariaDBColumns.Replace(name)] = value
	}
	return renamed, err
}

// ExecutedGTIDs returns MySQL's gtid_executed.
func (s *Session) ExecutedGTIDs(ctx context.Context) (gtid.List, error) {
	r, err := s.One(ctx, "SELECT @@global.gtid_executed executed")
	if err != nil {
		return nil, err
	}
	return gtid.Parse(r["executed"])
}

// ErrNoPosition is returned by PositionAt. MariaDB finds no position behind an event that is larger than
// max_allowed_packet.
var ErrNoPosition = errors.New("no GTID position")

// PositionAt returns the GTID position at an offset in a binary log of MariaDB.
func (s *Session) PositionAt(ctx context.Context, file string, offset uint64) (gtid.List, error) {
	r, err := s.One(ctx, "SELECT BINLOG_GTID_POS(?, ?) position", file, offset)
	if err != nil {
		return nil, err
	}

	if _, known := r["position"]; !known {
		return nil, fmt.Errorf("%s has %w at byte %d", file, ErrNoPosition, offset)
	}

	return gtid.Parse(r["position"])
}
