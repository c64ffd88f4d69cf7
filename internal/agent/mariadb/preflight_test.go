package mariadb

import (
	"context"
	"testing"
)

func TestPreflight(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) { return s.Preflight(ctx, "db2") }, []scenario{
		{"db1 of 3", "db2 lags, db1 commits", "&{1 [db1 db3] [] 0}", ""},
		{"db1 of 6", "db3 runs DELETE, db4 is stranded, db5 is writable, db6 detaches", "&{0 [db1] [db3 db4 db5 db6] 0}", ""},
		{"db1 of 2", "db2 breaks", "error: db2 is not a working replica", ""},
		{"db1 of 2", "db1 is being restored", "error: a restore is writing", ""},
		{"db3 of 3", "", "error: db3 is not the primary", ""},
	})
}

func TestPreflightFailover(t *testing.T) {
	play(t, func(ctx context.Context, s *site) (any, error) { return s.PreflightFailover(ctx, "db2") }, []scenario{
		{"db2 of 2", "", "error: the primary db1 works", ""},
		{"db2 of 3", "db2 lags, db1 commits, db1 hangs", "&{db1 db2 1 [db3] [db1]}", ""},
		{"db2 of 3", "db3 breaks, db1 dies", "&{db1 db2 0 [] [db1 db3]}", ""},
		{"db2 of 3", "db1 dies, db3 dies", "error: db3 may have commits", ""},
		{"db2 of 2", "automatic, db1 dies", "&{db1 db2 0 [] [db1]}", ""},
		{"db2 of 2", "automatic, voted alone, db1 dies", "error: has let the primary go on alone", ""},
		{"db2 of 2", "automatic, no quorum, db1 dies", "error: no quorum", ""},
	})
}
