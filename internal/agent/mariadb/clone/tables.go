package clone

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A table is a row of Server.tables, with its place in a snapshot.
type table struct {
	sqlconn.Row
	stage   stage
	holder  *Server // the session that keeps the table as it was, and reads it
	release string  // the statement with which the holder lets the table go; it may be empty
}

// tables returns the site's tables and sequences, with compare.TableColumns. The error is errBusy if the list may lack
// a table.
func (s *Server) tables(ctx context.Context) ([]sqlconn.Row, error) {
	const from = " FROM information_schema.tables WHERE table_schema " + session.UserSchemas

	all, err := s.Query(ctx, "SELECT "+compare.TableColumns+from+" ORDER BY BINARY table_schema, BINARY table_name")
	if err != nil {
		return nil, err
	}

	// MariaDB may skip a table that is locked, with a mere warning. To count the names, it needs no locks.
	count, err := s.One(ctx, "SELECT COUNT(*) n"+from)
	if err == nil && count.Int("n") != int64(len(all)) {
		err = errBusy
	}

	return slices.DeleteFunc(all, func(t sqlconn.Row) bool { return t["type"] == "VIEW" }), err
}

func nameOf(t sqlconn.Row) giveway.Table { return giveway.Table{Database: t["db"], Name: t["name"]} }

func tableName(t sqlconn.Row) string { return sqlconn.QuoteName(t["db"], t["name"]) }

func isSequence(t sqlconn.Row) bool { return t["type"] == "SEQUENCE" }

// hasRows is false for engines that keep their rows in other tables, such as FEDERATED.
func hasRows(t sqlconn.Row) bool { return t["filled"] == "1" }

// needsLock is true for engines without snapshots, such as MyISAM, Aria and MEMORY.
func needsLock(t sqlconn.Row) bool { return hasRows(t) && !isSequence(t) && t["engine"] != "InnoDB" }
