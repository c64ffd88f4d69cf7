package mariadb

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// upkeepPattern matches, in SHOW BINLOG EVENTS, the statements that a server logs although they change no row.
var upkeepPattern = lazy.Compile("(?is)^(use `([^`]|``)*`; )?(\\s|/\\*[^!M][^*]*\\*/)*(FLUSH|(ANALYZE|OPTIMIZE)\\s+TABLES?)\\b")

// A logMark is a position in a replica's binary log from before its first errant transaction, with the GTID history at
// that point.
type logMark struct {
	file    string
	offset  uint64
	history gtid.List
}

// An upkeep describes a replica's errant transactions when all are maintenance statements (FLUSH, ANALYZE, OPTIMIZE),
// which change no row. Each took a sequence number that the primary uses too, so gtid_strict_mode stops replication.
type upkeep struct {
	written gtid.List // the result of server.written when the statements were found
	last    gtid.List // the last such statement in each domain
	earlier gtid.List // the replica's last transactions from when it was a primary, which the statements hide in its history
}

func (mariaDB) findUpkeep(ctx context.Context, s, p *server, mark logMark) *upkeep {
	switch {
	case p != nil:
		return s.against(p).upkeep(ctx)
	case mark.file != "":
		return s.sinceStop().upkeepAfter(ctx, mark)
	}

	return s.sinceStop().upkeep(ctx)
}

// A search scans a replica's binary log for strays: the locally written transactions that the function stray selects.
type search struct {
	*server
	stray func(gtid.ID) bool
}

// sinceStop returns a binary log search that selects the transactions written directly on the replica s after the last
// replicated transaction that it applied.
func (s *server) sinceStop() search {
	return search{s, func(g gtid.ID) bool { return g.Server == s.ID && g.Seq > s.SlavePos.LastSeq(g.Domain) }}
}

// against returns a search for all transactions written on s that the primary p lacks. They may precede replicated
// transactions, because without gtid_strict_mode a replica keeps applying after a local write.
func (s *server) against(p *server) search {
	return search{s, func(g gtid.ID) bool { return g.Server == s.ID && !s.sharedHistory(p).Has(g) }}
}

func (s search) last() gtid.List {
	return slices.DeleteFunc(slices.Clone(s.History), func(g gtid.ID) bool { return !s.stray(g) })
}

// upkeep describes the locally written transactions that the search selects, if all are maintenance statements, such as
// ANALYZE, and the replica's binary logs still hold them all. Otherwise it returns nil.
func (s search) upkeep(ctx context.Context) *upkeep {
	files, err := s.Column(ctx, "Log_name", "SHOW BINARY LOGS")
	if err != nil || !s.Source.Exists() || len(s.last()) == 0 {
		return nil
	}

	for i, file := range slices.Backward(files) {
		mark := logMark{offset: firstEvent}
		err := s.Each(ctx, func(event sqlconn.Row) {
			if event["Event_type"] == "Gtid_list" {
				mark.history = eventGTIDs(event)
			}
		}, "SHOW BINLOG EVENTS IN ? LIMIT 3", file)
		if err != nil {
			return nil
		}

		if !slices.ContainsFunc(mark.history, s.stray) {
			u, _ := s.read(ctx, files[i:], mark)
			return u
		}
	}

	return nil
}

// upkeepAfter returns the same as search.upkeep: a replica's errant transactions if all are
// maintenance statements, or else nil. It first reads only the binary log after the given mark, and
// reads further back if that misses any of them.
func (s search) upkeepAfter(ctx context.Context, mark logMark) *upkeep {
	files, _ := s.Column(ctx, "Log_name", "SHOW BINARY LOGS") // without them, upkeep asks again
	if i := slices.Index(files, mark.file); i >= 0 {
		if u, strays := s.read(ctx, files[i:], mark); strays == s.SlavePos.Behind(s.last()) {
			return u
		}
	}

	return s.upkeep(ctx)
}

// firstEvent is the offset after a binary log's magic number.
const firstEvent = 4

// read scans the binary logs from the given mark, and counts the locally written transactions that
// the search selects (strays). The result u describes them. It is nil unless all are maintenance
// statements, and the scan found the last stray of each GTID domain. If a log can't be read, read
// returns nil and 0.
func (s search) read(ctx context.Context, files []string, from logMark) (u *upkeep, strays uint64) {
	earlier := map[uint32]gtid.ID{}
	newest := map[uint32]gtid.ID{}
	note := func(g gtid.ID) bool {
		if s.stray(g) {
			newest[g.Domain] = g
		} else if g.Server == s.ID && g.Seq > earlier[g.Domain].Seq {
			earlier[g.Domain] = g
		}
		return s.stray(g)
	}

	for _, g := range from.history {
		note(g)
	}

	var harmless uint64
	var opened bool // the last event began a stray
	for _, file := range files {
		err := s.Each(ctx, func(event sqlconn.Row) {
			if opened && event["Event_type"] == "Query" && upkeepPattern.MatchString(event["Info"]) {
				harmless++
			}

			opened = event["Event_type"] == "Gtid" && slices.ContainsFunc(eventGTIDs(event), note)
			if opened {
				strays++
			}
		}, "SHOW BINLOG EVENTS IN ? FROM ?", file, from.offset)
		if err != nil {
			return nil, 0
		}

		from.offset = firstEvent
	}

	u = &upkeep{written: s.Written(s.History), last: s.last()}
	for _, g := range u.last {
		if harmless != strays || newest[g.Domain] != g {
			return nil, strays
		}
		if old, ok := earlier[g.Domain]; ok {
			u.earlier = append(u.earlier, old)
		}
	}

	return u, strays
}
