package compare

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A chunk has as many rows as the primary reads in chunkTime, within these limits.
const (
	chunkTime  = 100 * time.Millisecond
	firstChunk = 1000
	maxChunk   = 50_000
)

// A chunk is a range of a table's key. Without a key, it is the whole table.
type chunk struct {
	*rowSet
	key   *key
	where string
	start string // the ID of the row before it; empty for the first chunk

	blocked time.Duration // how long a lock has kept the writers waiting before the query
}

// query returns a SELECT of the chunk that ends with its condition.
func (c chunk) query(columns string) string {
	switch {
	case c.key != nil:
		return "SELECT " + columns + c.from() + " FORCE INDEX (" + sqlconn.QuoteName(c.key.index) + ") WHERE " + c.where
	case c.transactional():
		return "SELECT " + columns + c.from() + " WHERE " + c.where
	}

	// Writes wait for the whole query.
	limit := max(blockLimit-c.blocked, minReadTime)
	return fmt.Sprintf("/*M! SET STATEMENT max_statement_time=%.3f FOR */ SELECT /*+ MAX_EXECUTION_TIME(%d) */ %s%s WHERE %s",
		limit.Seconds(), limit.Milliseconds(), columns, c.from(), c.where)
}

func (c chunk) checksum(ctx context.Context, s Session) (checksum, error) {
	return readChecksum(ctx, s, c.query(c.checksumColumns()))
}

// split returns the first n rows of c, and the rest or nil. The first and the last chunk of a table
// are open, so they also cover rows that only a replica has.
func (c chunk) split(ctx context.Context, s Session, n int) (head chunk, rest *chunk, err error) {
	if c.key == nil {
		return c, nil, nil
	}

	rows, err := s.Query(ctx, fmt.Sprintf("%s ORDER BY %s LIMIT %d, 1", c.query(c.key.id()+" id"), c.key.order(c.Object), n-1))
	if len(rows) == 0 {
		return c, nil, err
	}

	last := rows[0]["id"]
	rest = c.after(last)
	if rest.where == c.where { // the index and the collation disagree
		return c, nil, err
	}

	c.where += " AND " + c.key.beyond(upTo, last)
	return c, rest, err
}

// splitByNumber is split without a query, for a key that is one integer. The head has the next n numbers, and so at most
// n rows. For another key, rest is nil.
func (c chunk) splitByNumber(n int) (head chunk, rest *chunk) {
	if c.key == nil || len(c.key.columns) > 1 {
		return c, nil
	}

	const bits = 63 // leaves room for n
	only := c.key.columns[0]
	start, err := strconv.ParseInt(string(value(c.start, 0)), 10, bits)
	if err != nil || only.descending || !strings.HasSuffix(only.dataType, "int") {
		return c, nil
	}

	last := fmt.Sprintf("%X", fmt.Sprint(start+int64(n)))
	c.where += " AND " + c.key.beyond(upTo, last)
	return c, c.after(last)
}

// after returns all rows of the table that follow an ID.
func (c chunk) after(id string) *chunk {
	return &chunk{rowSet: c.rowSet, key: c.key, where: c.key.beyond(after, id), start: id}
}

func nextSize(n int, took time.Duration) int {
	return max(1, min(int(time.Duration(n)*chunkTime/max(took, 1)), 4*n, maxChunk), n/2)
}

// compareChunk returns how long the primary took for its checksum.
func (l *Live) compareChunk(ctx context.Context, c chunk, replicas []*Replica) (time.Duration, error) {
	begin := time.Now()
	want, err := c.checksum(ctx, l.Primary)
	if err != nil {
		return 0, err
	}

	took := time.Since(begin)
	l.count(c, want.count())

	var unequal []*Replica
	for _, r := range replicas {
		var got checksum
		err := r.CatchUp(ctx, l.Wait)
		if err == nil {
			got, err = c.checksum(ctx, r)
		}

		r.note(c.Object, err)
		if err == nil && got != want {
			unequal = append(unequal, r)
		}
	}

	for _, r := range unequal {
		f, err := l.narrow(ctx, r, c)
		r.note(c.Object, err)
		if f != nil {
			r.Differences = append(r.Differences, *f)
		}
	}

	return took, nil
}
