package sqlconn

import (
	"cmp"
	"context"
	"strings"
)

// A Query is a statement that returns rows, with its arguments.
type Query struct {
	Text string
	Args []any
}

// A Result is the answer to one Query.
type Result struct {
	Rows []Row
	Err  error
}

// QueryAll runs queries in one round trip, up to the first that fails. It returns nil if it can't match the results to
// the queries. It needs Options.MultiStatements.
func (c *Conn) QueryAll(ctx context.Context, queries []Query) []Result {
	var texts []string
	var args []any
	for _, q := range queries {
		texts = append(texts, q.Text)
		args = append(args, q.Args...)
	}

	rows, err := c.conn.QueryContext(ctx, strings.Join(texts, ";\n"), args...)
	if err != nil {
		return []Result{{Err: err}}
	}
	defer rows.Close()

	var results []Result
	for more := true; more; more = rows.NextResultSet() {
		var result Result
		err := scanRows(rows, func(r Row) { result.Rows = append(result.Rows, r) })
		if err != nil {
			return append(results, Result{Err: cmp.Or(ctx.Err(), err)})
		}
		results = append(results, result)
	}

	if len(results) == len(queries) {
		return results
	}
	if err := cmp.Or(ctx.Err(), rows.Err()); err != nil {
		return append(results, Result{Err: err})
	}

	// The driver has skipped a result without columns.
	return nil
}
