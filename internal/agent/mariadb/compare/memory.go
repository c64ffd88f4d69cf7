package compare

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// compareUnopened compares a MEMORY table on the MySQL replicas that have not opened it since their
// start, and returns the others. Such a table is empty. Opening it would log a transaction on the
// replica, which could then not acknowledge commits.
func (l *Live) compareUnopened(ctx context.Context, o Object, replicas []*Replica) (others []*Replica, err error) {
	filled, err := l.Primary.Query(ctx, "SELECT 1 FROM "+o.sql()+" LIMIT 1")
	if sqlconn.IsMissingTable(err) {
		return replicas, nil
	}
	if len(filled) == 0 {
		return nil, err
	}

	for _, r := range pending(replicas, o) {
		r.Err = r.CatchUp(ctx, l.Wait)
		if r.Err != nil {
			continue
		}

		switch opened, known, err := o.wasOpened(ctx, r); {
		case err != nil:
			r.note(o, err)
		case opened:
			others = append(others, r)
		case known:
			r.Differences = append(r.Differences, Finding{Object: o, Text: "has no rows, as after a restart"})
		default:
			r.Unchecked = append(r.Unchecked, Finding{
				Object: o,
				Text:   "may have lost its rows in a restart: turn performance_schema on, or convert it to InnoDB",
			})
		}
	}

	return others, nil
}

// wasOpened reports whether MySQL has opened a table since its start. The table cache forgets, so
// only performance_schema can deny it.
func (o Object) wasOpened(ctx context.Context, s Session) (opened, known bool, err error) {
	cached, err := s.Query(ctx, "SHOW OPEN TABLES FROM "+sqlconn.QuoteName(o.Database))
	if err != nil || slices.ContainsFunc(cached, func(r sqlconn.Row) bool { return r["Table"] == o.Name }) {
		return true, true, err
	}

	rows, err := s.Query(ctx, `SELECT MAX(object_schema=? AND object_name=?) opened, MAX(object_schema='drover')
		AND NOT EXISTS (SELECT 1 FROM performance_schema.global_status WHERE variable_name='Performance_schema_table_instances_lost' AND variable_value<>'0')
		AND NOT EXISTS (SELECT 1 FROM performance_schema.setup_objects WHERE enabled='NO' AND object_schema IN ('%', ?)) known
		FROM performance_schema.table_io_waits_summary_by_table`, o.Database, o.Name, o.Database)
	if err != nil {
		return false, false, err
	}

	return rows[0]["opened"] == "1", rows[0]["known"] == "1", nil
}
