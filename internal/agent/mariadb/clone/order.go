package clone

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// smallTable is the size in bytes up to which a table is copied before the accounts.
const smallTable = 1 << 20

// A stage says when a table is copied. A table can't be altered until then.
type stage int

const (
	stageFrozen     stage = iota // sequences, which other definitions need, and tables without rows of their own
	stageWanted                  // the site has waited for the table in an earlier attempt
	stageSmall                   // the newest first, because applications create and drop scratch tables
	stageSlowWanted              // as stageWanted, but the copy would hold up the small tables
	stageLarge                   // the smallest first
)

// An order decides in which order a dump copies the tables. It learns from each attempt that has to give way.
type order struct {
	facts  map[giveway.Table]tableFacts
	wanted map[giveway.Table]bool
	slow   map[giveway.Table]bool // whatever size the server estimates
	rows   int64                  // of all tables, as the server estimates them
}

type tableFacts struct {
	bytes uint64
	age   int64 // in seconds
}

func newOrder() *order {
	return &order{wanted: map[giveway.Table]bool{}, slow: map[giveway.Table]bool{}}
}

// survey reads the sizes and ages of the tables. A table that is created afterwards counts as empty and new.
func (o *order) survey(ctx context.Context, s *Server) error {
	// The query opens the MEMORY tables: see lockTables.
	err := s.Exec(ctx, fmt.Sprintf("SET sql_log_bin=%t /*!80003 , information_schema_stats_expiry=0 */", s.Writable))
	if err != nil {
		return err
	}

	o.facts = map[giveway.Table]tableFacts{}
	o.rows = 0
	add := func(r sqlconn.Row) {
		o.facts[nameOf(r)] = tableFacts{r.Uint("bytes"), r.Int("age")}
		o.rows += r.Int("n")
	}

	return s.Each(ctx, add, `SELECT table_schema db, table_name name, data_length bytes, table_rows n, TIMESTAMPDIFF(SECOND, create_time, NOW()) age
		FROM information_schema.tables WHERE table_type<>'VIEW' AND table_schema `+session.UserSchemas)
}

func (o *order) stageOf(t sqlconn.Row) stage {
	switch name := nameOf(t); {
	case isSequence(t) || !hasRows(t):
		return stageFrozen
	case o.wanted[name] && o.slow[name]:
		return stageSlowWanted
	case o.wanted[name]:
		return stageWanted
	case o.slow[name] || o.facts[name].bytes > smallTable:
		return stageLarge
	default:
		return stageSmall
	}
}

// sort returns the tables in the order in which to copy them.
func (o *order) sort(listed []sqlconn.Row) []table {
	var tables []table
	for _, r := range listed {
		tables = append(tables, table{Row: r, stage: o.stageOf(r)})
	}

	slices.SortStableFunc(tables, func(a, b table) int {
		x := o.facts[nameOf(a.Row)]
		y := o.facts[nameOf(b.Row)]

		return cmp.Or(
			cmp.Compare(a.stage, b.stage),
			trueFirst(isSequence(a.Row), isSequence(b.Row)),
			trueFirst(needsLock(a.Row), needsLock(b.Row)),
			cmp.Compare(max(x.bytes, smallTable), max(y.bytes, smallTable)),
			cmp.Compare(x.age, y.age),
		)
	})

	return tables
}

func trueFirst(a, b bool) int {
	switch {
	case a == b:
		return 0
	case a:
		return -1
	default:
		return 1
	}
}

// prefer moves the tables forward for the next attempt. It reports whether that changes anything.
func (o *order) prefer(tables []giveway.Table) bool {
	before := len(o.wanted)
	for _, t := range tables {
		o.wanted[t] = true
	}
	return len(o.wanted) > before
}
