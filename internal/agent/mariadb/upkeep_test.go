package mariadb

import (
	"context"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

func TestUpkeepPattern(t *testing.T) {
	for statement, want := range map[string]bool{
		"FLUSH PRIVILEGES":                           true,
		"use `shop`; analyze\ntable orders":          true,
		"use `a``; b`; /* cron */ OPTIMIZE TABLES t": true,
		"ANALYZE DELETE FROM orders":                 false,
		"REPAIR TABLE orders":                        false,
		"use `FLUSH`; DROP TABLE orders":             false,
		"/*!50000 DROP TABLE */ flush":               false,
		"/*M! DROP TABLE */ flush":                   false,
		"GRANT ALL ON *.* TO `FLUSH PRIVILEGES`":     false,
	} {
		if got := upkeepPattern.MatchString(statement); got != want {
			t.Errorf("%q: got %t, want %t", statement, got, want)
		}
	}
}

// The agent has looked at db1, a former primary, before each story.
func TestOnlyUpkeepIsForgiven(t *testing.T) {
	const forgiven = "drop 0-1-103, keep 0-1-100"
	config := isolate(t)
	for story, want := range map[string]string{
		"db1 runs FLUSH, db1 runs FLUSH":                                   forgiven,
		"db1 runs FLUSH, db1 rotates, db1 runs FLUSH":                      forgiven,
		"db1 runs FLUSH, db1 rotates, db1 runs FLUSH, db1 refuses LIMIT 3": forgiven, // the mark saves the search
		"db1 runs DELETE, db1 rotates, db1 runs FLUSH":                     "",
		"db1 runs FLUSH, db1 commits":                                      "",
		"db1 runs DELETE, db1 purges, db1 runs FLUSH":                      "",
		"db1 runs FLUSH, db1 refuses BINLOG EVENTS":                        "",
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSite(t, config, "db1 of 2")
			got := ""
			s.injectAll("db2 takes over, db1 restarts, db1 follows db2")
			s.mocks[0].log("Binlog_checkpoint", "") // the mark is then past the start of a later file

			for _, steps := range []string{"", story} {
				s.injectAll(steps)
				s.probeAll(t.Context())
				s.inspectSelf(t.Context())
			}

			if u := s.upkeep.found; u != nil {
				got = fmt.Sprintf("drop %s, keep %s", u.last, u.earlier)
			}
			if got != want {
				t.Errorf("%s: got %q, want %q", story, got, want)
			}
		})
	}
}

// Forgiving resets the binary log, from which a lagging replica would have to continue.
func TestForgivingWaitsForOtherReplicas(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) {
		begin := time.Now()
		s.probeAll(ctx)
		s.servers.forgive(ctx)
		return fmt.Sprint(s.self.History, " after ", time.Since(begin).Round(time.Second)), nil
	}, []scenario{
		{"db2 of 3", "db3 lags, db1 commits, db1 dies, db2 runs FLUSH, db3 catches up after 1s", "0-1-101 after 1s", "db3 follows db1 witness"},
		{"db2 of 3", "db3 stalls, db1 commits, db1 dies, db2 runs FLUSH", "0-1-101 after 0s", ""},
		{"db2 of 2", "db2 runs FLUSH, db2 runs DELETE at STOP SLAVE", "0-1-100,0-2-102 after 0s", ""},
	})
}
