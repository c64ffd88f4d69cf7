package compare

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// glanceBytes limits the text that a server builds for a glance.
const glanceBytes = 8 << 20

// A glance is one SHA-1 of all rows of a chunk. It costs far less than a checksum, which hashes each row. But it depends
// on the order in which a server reads the rows, so it can only show that two chunks are equal.
type glance struct {
	hash string // empty if the glance has failed
	cut  bool   // it has failed because the text was too long

	rows, bytes, room int64
	took              time.Duration
}

// glanceAtAll returns the primary's glance at a chunk, and whether all replicas have the same.
func (l *Live) glanceAtAll(ctx context.Context, c chunk, replicas []*Replica) (_ glance, equal bool) {
	for _, r := range replicas {
		r.note(c.Object, r.CatchUp(ctx, l.Wait))
	}
	replicas = pending(replicas, c.Object)

	// The servers read at the same time, so that few writes come in between.
	var reading sync.WaitGroup
	copies := make([]glance, len(replicas))
	for i, r := range replicas {
		reading.Go(func() { copies[i] = c.glance(ctx, r) })
	}

	source := c.glance(ctx, l.Primary)
	reading.Wait()

	differs := func(copied glance) bool { return copied.hash != source.hash }
	return source, source.hash != "" && !slices.ContainsFunc(copies, differs)
}

// glance leaves its errors for the checksum to report.
func (c chunk) glance(ctx context.Context, s Session) glance {
	begin := time.Now()
	if err := s.Exec(ctx, fmt.Sprint("SET group_concat_max_len=", glanceBytes)); err != nil {
		return glance{}
	}

	// A row that exceeds max_allowed_packet becomes NULL. Its stand-in is equal to nothing.
	text := "GROUP_CONCAT(IFNULL(" + c.rowBytes() + ", CONVERT(UUID() USING binary)))"
	if _, err := s.Query(ctx, c.query("COUNT(*), "+text)+" INTO @rows, @text"); err != nil {
		return glance{}
	}

	found, err := s.Query(ctx, `SELECT @rows n, LENGTH(@text) bytes, SHA1(@text) hash,
		LEAST(@@group_concat_max_len, @@max_allowed_packet) room`)
	if err != nil || len(found) != 1 {
		return glance{}
	}

	r := found[0]
	if r.Int("bytes") >= r.Int("room") {
		return glance{cut: true}
	}

	return glance{hash: r["hash"], rows: r.Int("n"), bytes: r.Int("bytes"), room: r.Int("room"), took: time.Since(begin)}
}

// rowsThatFit returns how many such rows fill half of the room.
func (g glance) rowsThatFit() int { return int(max(g.rows*g.room/2/max(g.bytes, 1), 1)) }

// rowBytes returns an expression for a row's values. No other row's bytes begin with the same bytes.
func (rs *rowSet) rowBytes() string {
	// A binary argument keeps the server from converting the others.
	parts := []string{"CONVERT(',' USING binary)"}

	for _, c := range rs.columns {
		name := sqlconn.QuoteName(c.name)
		if c.nullable { // CONCAT_WS skips a NULL
			parts = append(parts, "ISNULL("+name+")")
		}

		switch {
		case slices.Contains(numberTypes, c.dataType), strings.HasPrefix(c.dataType, "date"), strings.HasPrefix(c.dataType, "time"):
			parts = append(parts, name)
		case slices.Contains(shortTypes, c.dataType), strings.HasSuffix(c.dataType, "text"), strings.HasSuffix(c.dataType, "blob"):
			parts = append(parts, "LENGTH("+name+")", "CONVERT("+name+" USING binary)")
		default:
			parts = append(parts, "CONVERT(IFNULL("+c.text()+", 'N') USING binary)")
		}
	}

	return "CONCAT_WS(" + strings.Join(parts, ", ") + ")"
}
