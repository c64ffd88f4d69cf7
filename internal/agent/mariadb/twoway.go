package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// In a master-master pair, each server replicates from the other. Init keeps one direction. A write
// that the other server takes after that is not lost: its own init finds it, and refuses to go on
// without saving it.

// quietTime is how long the other server of a master-master pair must replicate nothing to this one to count as idle.
const quietTime = time.Second

// checkTwoWay returns an error unless s and its source form a master-master pair in which the source takes no writes.
func (s *server) checkTwoWay(ctx context.Context) error {
	host := s.Source.Host
	replicas, err := s.Column(ctx, s.Spell("Server_id"), s.Spell("SHOW SLAVE HOSTS"))
	if err != nil {
		return fmt.Errorf("%s: list its replicas: %w", s.Name, err)
	}
	if !s.Source.Running() || !slices.Contains(replicas, fmt.Sprint(s.Source.ID)) {
		return fmt.Errorf("this server replicates from %q: run init --primary there; in a master-master pair, both directions must be running", host)
	}
	if s.Anonymous { // a late write on the other server could not be found
		return fmt.Errorf("this master-master pair has no GTIDs: send all writes to %s, then run there: STOP REPLICA; RESET REPLICA ALL", s.Name)
	}

	before := s.History
	if err := errors.Join(sleep.For(ctx, quietTime), s.refresh(ctx)); err != nil {
		return err
	}

	if slices.ContainsFunc(before.Lacks(s.History), func(g gtid.ID) bool { return !s.Wrote(g) }) {
		return fmt.Errorf("%s takes writes too: send all writes to %s first", host, s.Name)
	}

	return nil
}

// drainSource waits until the replica s has applied everything from the server that it replicates from, and then stops
// replication.
func (s *server) drainSource(ctx context.Context) error {
	var last string
	changed := time.Now()
	err := session.Poll(ctx, session.StatementTimeout, func() (bool, error) {
		r, err := s.ReplicaStatus(ctx)
		if err != nil {
			return false, err
		}
		if r["Slave_SQL_Running"] != "Yes" || r["Slave_IO_Running"] == "No" {
			return false, fmt.Errorf("replication has stopped: %q", r["Last_SQL_Error"]+r["Last_IO_Error"])
		}

		read := r["Master_Log_File"] + ":" + r["Read_Master_Log_Pos"]
		applied := r["Relay_Master_Log_File"] + ":" + r["Exec_Master_Log_Pos"]
		if r["Slave_IO_Running"] != "Yes" || read != applied || read != last {
			last = read
			changed = time.Now()
		}

		return time.Since(changed) >= quietTime, nil
	})
	if err != nil {
		return fmt.Errorf("%s: apply the last writes of %s: %w", s.Name, s.Source.Host, err)
	}

	if err := s.control(ctx, "stop replication", "STOP SLAVE"); err != nil {
		return err
	}

	return s.refresh(ctx)
}
