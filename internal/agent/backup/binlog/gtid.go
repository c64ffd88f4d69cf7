package binlog

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/gtid"
)

// GTIDs maps each MariaDB replication domain to the sequence number of its last transaction.
type GTIDs map[uint32]uint64

func (g GTIDs) add(e event) {
	switch {
	case e.kind == gtidEvent && len(e.body) >= 12:
		g[little.Uint32(e.body[8:])] = little.Uint64(e.body)
	case e.kind == gtidListEvent && len(e.body) >= 4:
		for rest := e.body[4:]; len(rest) >= 16; rest = rest[16:] {
			g[little.Uint32(rest)] = little.Uint64(rest[8:])
		}
	}
}

// A history is the transactions that a server has committed. One of its fields is in use, depending on the flavor.
type history struct {
	domains GTIDs
	set     gtid.Set
}

// parseHistory reads a MariaDB position or a MySQL GTID set.
func parseHistory(text string) history {
	h := history{domains: GTIDs{}}
	if strings.Contains(text, ":") {
		h.set, _ = gtid.ParseSet(text) // an empty set leads into no log
		return h
	}

	for word := range strings.SplitSeq(text, ",") {
		if g, ok := gtid.Scan(word); ok {
			h.domains[g.Domain] = g.Seq
		}
	}

	return h
}

func (h *history) add(e event) {
	h.domains.add(e)
	if e.kind == mysqlGTIDEvent || e.kind == previousGTIDsEvent {
		h.set = h.set.Union(e.gtidSet())
	}
}

func (h history) equal(other history) bool {
	return maps.Equal(h.domains, other.domains) && slices.Equal(h.set, other.set)
}

// beginsBefore reports whether all that was committed before the log is in h.
func (l *Log) beginsBefore(h history) bool {
	for domain, number := range l.Begins {
		if number > h.domains[domain] {
			return false
		}
	}
	return l.MySQL == (len(h.set) > 0) && h.set.Contains(parseHistory(l.Executed).set)
}

// gtidSet returns the GTIDs in MySQL's Gtid_event or Previous_gtids_event. It does not read tagged
// GTIDs, so a replica's backup that has any goes on with the replica's own logs only.
func (e event) gtidSet() gtid.Set {
	const uuidSize = 16
	uuid := func(b []byte) string {
		return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:uuidSize])
	}

	b := e.body
	if e.kind == mysqlGTIDEvent && len(b) >= 1+uuidSize+8 { // after a byte of flags
		number := little.Uint64(b[1+uuidSize:])
		return gtid.Set{{Source: uuid(b[1:]), First: number, Last: number}}
	}

	if e.kind != previousGTIDsEvent || len(b) < 8 || b[7] != 0 { // the top byte of the count marks the format with tags
		return nil
	}

	var all []gtid.Interval
	sources := little.Uint64(b)
	for b = b[8:]; sources > 0 && len(b) >= uuidSize+8; sources-- {
		source := uuid(b)
		intervals := little.Uint64(b[uuidSize:])
		for b = b[uuidSize+8:]; intervals > 0 && len(b) >= 16; intervals, b = intervals-1, b[16:] {
			all = append(all, gtid.Interval{Source: source, First: little.Uint64(b), Last: little.Uint64(b[8:]) - 1})
		}
	}

	return gtid.NewSet(all...)
}
