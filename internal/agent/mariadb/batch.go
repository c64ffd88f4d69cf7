package mariadb

import (
	"cmp"
	"context"
	"slices"
	"strings"
)

// A query is a statement that returns rows, with its arguments.
type query struct {
	text string
	args []any
}

func (q query) equal(other query) bool {
	return q.text == other.text && slices.Equal(q.args, other.args)
}

// A batch is one run of a poll whose queries go to the server together.
type batch struct {
	expected []query // those of the poll's last run
	asked    []query
	results  []resultSet // of the expected queries that the poll has yet to ask
}

// A batchKey finds a session's batch in a context.
type batchKey struct{ of *session }

type resultSet struct {
	rows []row
	err  error
}

// together runs poll, whose queries on s must change nothing. It sends the queries of the last run in one round trip, and
// answers poll from the results for as long as it asks the same. So the server runs the queries in poll's order. together
// leaves this run's queries in last. Inside another call, poll joins that call's batch.
func (s *session) together(ctx context.Context, last *[]query, poll func(context.Context)) {
	if ctx.Value(batchKey{s}) != nil {
		poll(ctx)
		return
	}
	b := &batch{expected: *last}
	poll(context.WithValue(ctx, batchKey{s}, b))
	*last = b.asked
}

// answer returns the result of q, and reports whether the batch has it. The first query sends the batch.
func (b *batch) answer(ctx context.Context, s *session, q query) (r resultSet, ok bool) {
	at := len(b.asked)
	b.asked = append(b.asked, q)
	switch {
	case at >= len(b.expected) || !q.equal(b.expected[at]):
		b.results = nil
	case at == 0:
		b.results = s.queryAll(ctx, b.expected)
	}
	if len(b.results) == 0 {
		return r, false
	}
	r, b.results = b.results[0], b.results[1:]
	return r, true
}

// queryAll runs queries in one round trip, up to the first that fails. It returns nil if it can't tell their results apart.
func (s *session) queryAll(ctx context.Context, queries []query) (results []resultSet) {
	var texts []string
	var args []any
	for _, q := range queries {
		texts, args = append(texts, q.text), append(args, q.args...)
	}
	rows, err := s.conn.QueryContext(ctx, strings.Join(texts, ";\n"), args...)
	if err != nil {
		return []resultSet{{err: err}}
	}
	defer rows.Close()
	for more := true; more; more = rows.NextResultSet() {
		var r resultSet
		if r.err = scan(rows, func(each row) { r.rows = append(r.rows, each) }); r.err != nil {
			return append(results, resultSet{err: cmp.Or(ctx.Err(), r.err)})
		}
		results = append(results, r)
	}
	if len(results) == len(queries) {
		return results
	}
	if err := cmp.Or(ctx.Err(), rows.Err()); err != nil {
		return append(results, resultSet{err: err})
	}
	return nil // the driver skips a result without columns
}
