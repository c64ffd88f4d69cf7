package mariadb

import (
	"context"
	"fmt"
	"path/filepath"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/test/must"
)

// rejoin returns what the command has saved, and what it has told the operator.
func rejoin(clone bool) func(context.Context, *site) (any, error) {
	return func(ctx context.Context, s *site) (any, error) {
		var told string
		s.Notify = func(text string) { told += " " + text }

		j, err := s.Rejoin(ctx, clone)
		switch {
		case j.Rescued == "":
			return "Saved nothing." + told, err
		case j.Transactions == 0:
			return "Saved all." + told, err
		}

		return fmt.Sprintf("Saved %d.%s", j.Transactions, told), err
	}
}

const db1Recloned = "db1 follows db2 witness cloned, " + db2Protected

func TestOldPrimaryRejoins(t *testing.T) {
	const old = "db1 commits, db2 takes over, db1 restarts"
	play(t, rejoin(false), []scenario{
		{"db1 of 2", "db2 takes over", "Saved nothing.", swapped},
		{"db1 of 2", "db2 takes over, db1 stops waiting", "Saved nothing.", swapped},
		{"db1 of 2", old + ", db1 beats, db1 beats", "Saved nothing.", swapped},
		{"db1 of 2", old + ", db1 runs DELETE, db1 beats, db1 rotates, db1 runs DELETE", "Saved 2.", db1Recloned},
		{"db1 of 2", "db2 takes over, db1 commits, db1 restarts", "Saved 1.", db1Recloned},
		{"db1 of 2", old + ", db1 runs DELETE, db1 purges", "Saved all.", db1Recloned},
		{"db1 of 2", "db2 takes over, db2 plans alone", "Saved nothing.", "db1 follows db2 witness"},
		{"db1 of 2", "db2 takes over, db2 plans alone at GET_LOCK", "Saved nothing.", "db1 follows db2 witness, " + db2Alone + "-planned"},
		{"db1 of 2", old + ", db1 follows db2, db1 runs FLUSH", "Saved nothing.", swapped},
		// Only SIGKILL ends a waiting commit without confirming it.
		{"db1 of 2", "db2 takes over, db1 commits", "error: find the process", ""},
		{"db1 of 2", "db2 takes over, db1 refuses read_only=1", "error: find the process", ""},
		{"db1 of 2", "db2 takes over, db1 stops waiting, db1 refuses read_only=1", "error: db1: stop writes", ""},
	})
}

func TestReplicaRejoins(t *testing.T) {
	const joined, memory = "db2 follows db1 witness", "Saved all. db2 has MEMORY tables and has stopped replicating, so it needs a clone."
	play(t, rejoin(false), []scenario{
		{"db2 of 2", "db2 has MEMORY tables, db2 refuses STOP SLAVE", "Saved nothing.", ""},
		{"db2 of 2", "db2 breaks, db1 commits", "Saved nothing.", joined},
		{"db2 of 2", "db2 runs FLUSH, db1 commits", "Saved nothing.", joined},
		{"db2 of 3", "db2 runs DELETE, db1 commits", "Saved 1.", joined + " cloned"},
		{"db2 of 3", "db2 is half cloned", "Saved nothing.", joined + " cloned"},
		{"db2 of 3", "db2 has MEMORY tables, db2 breaks", memory, joined + " cloned"},
		{"db2 of 3", "db2 has MEMORY tables, db2 lags, db1 commits, db2 breaks after 10ms", memory, joined + " cloned"},
		{"db2 of 2", "db2 restarts, db1 dies after 1s, db2 stalls, db1 beats", "error: db2 can't replicate", "db1 down"},
		{"db2 of 2", "db2 is stranded", "error: rejoin --clone starts from a new copy", ""},
		{"db2 of 2", "db2 is new", "error: db2 is not set up", ""},
		{"db1 of 2", "", "error: db1 is the primary", ""},
		{"db2 of 2", "db1 restarts", "error: no primary is taking writes", ""},
		{"db2 of 2", "db1 dies", "error: db1 can't be reached", ""},
		{"db2 of 2", "db1 has another secret", "error: db1 refuses the login", ""},
		{"db2 of 2", "db2 restarts, db1 stops waiting", "error: db1 has semi-sync off", ""},
		{"db2 of 3", "db3 dies, db2 follows db3", "error: may have replaced db1", ""},
		{"db2 of 4", "db3 dies, db2 follows db3", "Saved nothing.", joined},
		{"db2 of 3", "db3 is silent, db1 restarts after 1s", "error: no primary is taking writes", "db1 primary"},
	})
}

func TestClone(t *testing.T) {
	const cloned = "db2 follows db1 witness cloned"
	play(t, rejoin(true), []scenario{
		{"db2 of 2", "", "Saved all. db1 has no other replica, so it commits alone until db2 has caught up.", cloned},
		{"db2 of 4", "db2 is stranded, db4 dies", "Saved all.", cloned},
		{"db2 of 3", "db3 dies", "error: a clone would stop all writes", ""},
		{"db2 of 3", "db1 runs 11.8", "error: upgrade db2 first", ""},
		{"db2 of 3", "db2 runs 11.8", "error: mariadb-upgrade is missing", ""},
		{"db2 of 3", "db1 uses RocksDB", "error: the engine ROCKSDB", ""},
		{"db2 of 3", "db2 runs DELETE at RELEASE_ALL_LOCKS", "error: written on db2 during the copy", ""},
		{"db2 of 3", "db1 has a routine", "error: the copy differs: function shop.tax is missing; db2 has its old data again", cloned},
		{"db2 of 3", "db1 has a routine, db2 stops receiving", "error: db2 has its old data again", "db2 detached cloned"},
		{"db2 of 3", "db1 has a routine, db2 prepares", "error: but replicates only after a clone", "db2 detached cloned behind"},
		{"db2 of 3", "db1 has a routine, db2 is half cloned", "error: is missing; fix that and run the command again", "db2 detached cloned behind"},
		{"db2 of 3", "db1 hides four positions", "Saved all.", cloned},
		{"db2 of 3", "db1 hides five positions", "error: no GTID position at byte 0; the data of db2 is unchanged", ""},
		{"db2 of 3", "db1 prepares", "error: db1 has a prepared XA transaction", ""},
		{"db2 of 3", "db1 prepares at CONSISTENT SNAPSHOT", "error: when it has ended; the data of db2 is unchanged", ""},
		{"db2 of 3", "db1 prepares, db1 ends XA after 2s, db2 prepares", "Saved all.", cloned},
		{"db2 of 3", "db2 is new, db2 prepares", "error: db2 has a prepared XA transaction", ""},
		{"db2 of 3", "db2 prepares, db2 refuses XA ROLLBACK", "error: loading the old data failed too", "db2 detached behind"},
		{"db2 of 3", "db2 was killed while loading, db1 dies", "error: db2 has its old data again", "db2 detached cloned"},
	})
}

// killedWhileLoading leaves a journal of format 1.
func killedWhileLoading(m *mock) {
	s := m.site
	s.dumped = m.Record
	m.Cloning = true
	m.Source = topology.Source{}
	m.Witness = false

	base := filepath.Join(s.config.RescueFolder, s.self.Name+"-clone")
	must.NoError(s.t, writeText(base+".sql.zst", 0o600, "")) // an empty dump
	must.NoError(s.t, writeText(base+".json", 0o600, `{"format":1,"history":"0-1-100","position":"0-1-100","source":1,"limits":{"bytes":"1024","trust":"0"}}`))
}
