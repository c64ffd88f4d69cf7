package session

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A batch has the prefetched results for one call of Session.Batch.
type batch struct {
	expected []sqlconn.Query  // the queries of the previous call
	actual   []sqlconn.Query  // the queries of this call so far
	results  []sqlconn.Result // of the expected queries that are still to come
}

// A batchKey finds a session's batch in a context.
type batchKey struct{ of *Session }

// Batch saves round trips for a function, poll, that tends to repeat the same read-only queries on s. It sends the
// queries of the previous call, last, in one request, and serves poll from the results until a query differs. So the
// server still runs the queries in poll's order. Batch stores the queries of this call in last. A nested call joins
// the outer batch.
func (s *Session) Batch(ctx context.Context, last *[]sqlconn.Query, poll func(context.Context)) {
	if ctx.Value(batchKey{s}) != nil {
		poll(ctx)
		return
	}

	b := &batch{expected: *last}
	poll(context.WithValue(ctx, batchKey{s}, b))
	*last = b.actual
}

// answer returns the result of q, and reports whether the batch has it. The first query sends the batch.
func (b *batch) answer(ctx context.Context, s *Session, q sqlconn.Query) (sqlconn.Result, bool) {
	i := len(b.actual)
	b.actual = append(b.actual, q)

	// An unexpected query runs by itself. The remaining results would then be older than its result, so they go.
	expected := i < len(b.expected) && q.Text == b.expected[i].Text && slices.Equal(q.Args, b.expected[i].Args)
	if !expected {
		b.results = nil
		return sqlconn.Result{}, false
	}

	if i == 0 {
		b.results = s.conn.QueryAll(ctx, b.expected)
	}
	if len(b.results) == 0 {
		return sqlconn.Result{}, false
	}

	result := b.results[0]
	b.results = b.results[1:]
	return result, true
}
