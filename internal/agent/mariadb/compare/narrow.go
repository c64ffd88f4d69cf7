package compare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
)

const (
	freeRounds = 3   // of reading without a lock
	maxRounds  = 6   // in all
	maxLocks   = 200 // rows in each of the other rounds
	maxParts   = 3 * maxChunk
	maxFilter  = 1000 // IDs in a query
)

var errBusy = errors.New("writes or lag kept its rows from being read at one position")

// narrow returns how a chunk with unequal checksums differs, or nil if only writes have caused
// that. It reads the chunk's parts again and again, and locks only those that are never equal.
func (l *Live) narrow(ctx context.Context, r *Replica, c chunk) (*Finding, error) {
	var suspects map[string]pair[uint64]
	var incomplete error
	read := func(ctx context.Context, s Session) (map[string]uint64, error) {
		rows, err := s.Query(ctx, c.partsQuery(slices.Collect(maps.Keys(suspects))))
		if len(rows) == maxParts {
			incomplete = errBusy
		}

		parts := map[string]uint64{}
		for _, row := range rows {
			sum, _ := strconv.ParseUint(row["sum"], 10, 64)
			parts[row["id"]] += sum
		}

		return parts, err
	}

	for round := range maxRounds {
		found, err := sample(ctx, l, r, round, read)
		if err != nil {
			return nil, err
		}

		if round == 0 {
			suspects = found
		}

		intersect(suspects, found)
		if len(suspects) > 0 && round+1 >= freeRounds {
			if f, err := l.recheck(ctx, r, c, suspects); f != nil || err != nil {
				return f, err
			}
		}

		if len(suspects) == 0 {
			return nil, incomplete
		}
	}

	return nil, errBusy
}

// partsQuery returns the query for the ID and the hash of each row, or at least of those with the
// given IDs. Without a key, a part is the rows whose hashes have the same remainder.
func (c chunk) partsQuery(ids []string) string {
	if c.key == nil {
		return c.query(c.hash()+" % 4096 id, SUM("+c.hash()+") % (1<<63) sum") + " GROUP BY 1"
	}

	if len(ids) > 0 && len(ids) <= maxFilter {
		for i, id := range ids {
			ids[i] = fmt.Sprintf("x'%x'", id)
		}
		c.where += " AND CAST(" + c.key.id() + " AS BINARY) IN (" + strings.Join(ids, ",") + ")"
	}

	return fmt.Sprint(c.query(c.key.id()+" id, "+c.hash()+" sum"), " LIMIT ", maxParts)
}

// recheck compares suspects under a lock, and removes the equal ones. It returns the first difference, or nil.
func (l *Live) recheck(ctx context.Context, r *Replica, c chunk, suspects map[string]pair[uint64]) (*Finding, error) {
	if c.key == nil {
		p, err := l.confirm(ctx, r, c)
		clear(suspects)
		if err != nil || p.source == p.copied {
			return nil, err
		}
		return &Finding{Object: c.Object, Text: c.explain(p)}, nil
	}

	for _, id := range slices.Sorted(maps.Keys(suspects))[:min(len(suspects), maxLocks)] {
		c.where = c.key.is(id)

		switch p, err := l.confirm(ctx, r, c); {
		case err != nil:
			return nil, err
		case p.source != p.copied:
			return &Finding{c.Object, c.explainRow(p), c.key.show(id)}, nil
		case p.source.rows != "0": // otherwise the next round shows whether the row is really gone
			delete(suspects, id)
		}
	}

	return nil, nil
}

func (c chunk) explainRow(p pair[checksum]) string {
	switch {
	case c.history:
		return "has another history of a row"
	case p.copied.rows == "0":
		return "lacks a row"
	case p.source.rows == "0":
		return "has an extra row"
	}

	return "has other values in a row"
}
