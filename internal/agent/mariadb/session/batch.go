package session

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A batch is one run of a poll whose queries go to the server together.
type batch struct {
	expected []sqlconn.Query // those of the poll's last run
	actual   []sqlconn.Query
	results  []sqlconn.Result // of the expected queries that the poll has yet to ask
}

// A batchKey finds a session's batch in a context.
type batchKey struct{ of *Session }

// Batch runs poll, whose queries on s must change nothing. It sends the queries of the last run in
// one round trip, and answers poll from the results for as long as it asks the same. So the server
// runs the queries in poll's order. together leaves this run's queries in last. Inside another
// call, poll joins that call's batch.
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
func (b *batch) answer(ctx context.Context, s *Session, q sqlconn.Query) (r sqlconn.Result, ok bool) {
	at := len(b.actual)
	b.actual = append(b.actual, q)

	switch {
	case at >= len(b.expected) || q.Text != b.expected[at].Text || !slices.Equal(q.Args, b.expected[at].Args):
		b.results = nil
	case at == 0:
		b.results = s.conn.QueryAll(ctx, b.expected)
	}

	if len(b.results) == 0 {
		return r, false
	}

	r = b.results[0]
	b.results = b.results[1:]
	return r, true
}
