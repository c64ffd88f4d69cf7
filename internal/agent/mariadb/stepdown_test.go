package mariadb

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/test/must"
)

func TestOwnRestartIsMarked(t *testing.T) {
	c := Config{SecretFile: filepath.Join(t.TempDir(), "secret")}
	must.NoError(t, os.WriteFile(c.SecretFile, nil, 0o600))
	done, err := c.lockRejoin(t.Context(), 0) // a rejoin restarts an old primary
	must.NoError(t, err)
	defer done()

	if c.restarting() {
		t.Fatal("a rejoin counts as a restart")
	}

	end := c.markRestart()
	during := c.restarting()
	end()
	if after := c.restarting(); !during || after {
		t.Errorf("marked during the restart: %t, and after it: %t", during, after)
	}
}

// The directors would send no writes to db4. A replica gets 20 seconds to become fit, if there is one.
func TestStepDown(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		begin := time.Now()
		move, err := s.StepDown(ctx, func(context.Context) wire.Unused { return wire.Unused{{Server: "db4"}} })
		if err != nil {
			err = fmt.Errorf("after %s: %w", time.Since(begin).Round(time.Second), err)
		}
		return move.To, err
	}, []scenario{
		{"db1 of 2", "", "", ""},
		{"db2 of 2", "automatic", "", ""},
		{"db1 of 2", "automatic, paused", "", ""},
		{"db1 of 2", "automatic, no quorum", "db2", swapped},
		{"db1 of 3", "automatic, db2 lags, db1 beats", "db3", "db1 follows db3 witness, " + db3Leads + ", new epoch round 2"},
		{"db1 of 2", "automatic, db2 dies", "error: after 0s: db1 stays the primary", ""},
		{"db1 of 4", "automatic, db2 dies, db3 filters", "error: after 20s: db1 stays the primary: the director would send no writes to db4", ""},
	})
}

func TestStandAside(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) { return s.StandAside(ctx) }, []scenario{
		{"db2 of 2", "automatic", "db1", db1Alone + "-planned, db2 follows db1"},
		{"db2 of 2", "", "", ""},
		{"db2 of 2", "automatic, never alone", "", ""},
		{"db2 of 3", "automatic", "", ""},
		{"db2 of 3", "automatic, db3 dies", "", ""},
	})
}

// confirming is MariaDB with the shutdown of MySQL.
type confirming struct{ mariaDB }

func (confirming) confirmsAtShutdown() bool { return true }

func TestSealKillsOnlyIfCommitsWait(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		s.probeAll(ctx)
		s.self.dialect = confirming{}
		killed, _ := s.Seal(ctx) // a mock has no process
		return killed, nil
	}, []scenario{
		{"db2 of 2", "", "false", ""},
		{"db1 of 2", "", "false", "db1 primary semi-sync"},
		{"db1 of 2", "db2 dies, db1 commits", "true", ""},
	})
}
