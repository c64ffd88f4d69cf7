package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/net/gtid"
)

// prepareClone gives the local server a new UUID if another server may have transactions that it is
// about to lose. MySQL would use their GTIDs again, and the other server would skip the new
// transactions without an error.
func (mySQL) prepareClone(ctx context.Context, c *Cluster, position gtid.List) error {
	s := c.self

	lost := s.Written(position.Lacks(s.History))
	mayHaveSome := func(peer *server) bool {
		return peer.Err != nil || peer.FullHistory().Behind(lost) < lost.Count()
	}

	if len(lost) > 0 && slices.ContainsFunc(c.servers.without(s), mayHaveSome) {
		if err := c.renewUUID(ctx); err != nil {
			return err
		}
	}

	// A dump creates its events enabled.
	return s.Do(ctx, "stop the event scheduler",
		"SET GLOBAL event_scheduler=IF(@@event_scheduler='ON', 'OFF', @@event_scheduler)")
}

// renewUUID restarts the local MySQL without the file that has its server_uuid.
func (c *Cluster) renewUUID(ctx context.Context) error {
	r, err := c.self.One(ctx, "SELECT @@datadir folder")
	if err != nil {
		return err
	}

	err = os.Remove(filepath.Join(r["folder"], "auto.cnf"))
	if err != nil && !errors.Is(err, os.ErrNotExist) {
		return fmt.Errorf("give %s a new server_uuid: %w", c.self.Name, err)
	}

	return c.restart(ctx)
}
