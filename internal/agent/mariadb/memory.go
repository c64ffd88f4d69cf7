package mariadb

import (
	"context"
	"errors"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
)

const memoryTables = `SELECT CONCAT(table_schema, '.', table_name) name FROM information_schema.tables
	WHERE engine='MEMORY' AND table_schema ` + session.UserSchemas

// lostMemoryRows reports whether replication has failed on a server that has MEMORY tables. A
// restart empties those tables, and MariaDB logs that locally, under the sequence number of the
// primary's next transaction. Starting replication again would skip that transaction.
func (s *server) lostMemoryRows(ctx context.Context) (bool, error) {
	if s.Source.Applying || s.Source.SQLError == "" {
		return false, nil
	}
	names, err := s.Column(ctx, "name", memoryTables+" LIMIT 1")
	return len(names) > 0, err
}

// failedOnMemoryRows reports whether follow has failed with cause because a restart has emptied MEMORY tables. If so,
// the local server is locked again. In doubt it reports false, and cause tells the operator what to do.
func (c *Cluster) failedOnMemoryRows(ctx context.Context, cause error) bool {
	if !errors.Is(cause, errNotApplying) {
		return false
	}
	if err := c.lockSelf(ctx); err != nil {
		return false
	}

	lost, _ := c.self.lostMemoryRows(ctx)
	return lost
}

// openMemoryTables makes a local MySQL log that its MEMORY tables are empty, and reads the resulting history.
func (c *Cluster) openMemoryTables(ctx context.Context) error {
	if c.self.UUID == "" {
		return nil
	}

	c.cloneServer(c.self).OpenMemoryTables(ctx)
	return c.self.refresh(ctx)
}
