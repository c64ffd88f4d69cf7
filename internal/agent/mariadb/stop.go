package mariadb

import "context"

// Seal prepares the local server for SIGTERM. When MySQL shuts down, it tells clients that their
// commits have succeeded, although they are still waiting for a replica. So Seal makes a MySQL
// primary read-only, which ends all commits. If that takes too long, Seal kills the server and
// returns true. It does nothing on MariaDB, on a replica, or if the server is down.
func (c *Cluster) Seal(ctx context.Context) (killed bool, err error) {
	s := c.self
	c.probe(ctx, s)

	mayConfirmTooMuch := s.Err == nil && s.SemiSync && s.dialect.confirmsAtShutdown()
	if !mayConfirmTooMuch {
		return false, nil
	}

	if err := s.makeReadOnly(ctx); err == nil {
		return false, nil
	}
	return true, c.kill(ctx)
}
