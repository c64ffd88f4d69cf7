package mariadb

import (
	"context"
	"io"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A MySQL replica with transactions of its own goes on applying the primary's. So the searches here
// select transactions by GTID, and not by their place in the binary log.

// scan calls visit with each event of the wanted transactions, apart from their GTID events. n
// counts those transactions from 1. scan returns the files that it has read, or nil unless the
// binary logs of s have all the transactions, undamaged.
func (mySQL) scan(
	ctx context.Context, s *server, wanted gtid.List, mark logMark, visit func(n int, event sqlconn.Row),
) []string {
	files, err := s.Column(ctx, "Log_name", "SHOW BINARY LOGS")
	if err != nil {
		return nil
	}

	first := slices.Index(files, mark.file)
	if first < 0 || mark.history.Behind(wanted) < wanted.Count() {
		first = s.lastLogBefore(ctx, files, wanted)
		mark.offset = firstEvent
	}

	if first < 0 {
		return nil
	}

	n := 0
	selected := false
	for _, file := range files[first:] {
		err := s.Each(ctx, func(event sqlconn.Row) {
			switch kind := event["Event_type"]; {
			case strings.HasPrefix(kind, "Gtid"):
				_, name, _ := strings.Cut(strings.TrimSuffix(event["Info"], "'"), "'")
				g, _ := gtid.Parse(name) // if it can't be read, the count below is short
				selected = len(g) > 0 && wanted.Behind(g) == 0
				if selected {
					n++
				}
			case kind == "Anonymous_Gtid", kind == "Rotate", kind == "Stop", kind == "Format_desc":
				selected = false
			case selected:
				visit(n, event)
			}
		}, "SHOW BINLOG EVENTS IN ? FROM ?", file, mark.offset)
		if err != nil {
			return nil
		}

		mark.offset = firstEvent
	}

	if uint64(n) != wanted.Count() {
		return nil
	}

	return files[first:]
}

// lastLogBefore returns the index of the newest binary log that begins before all wanted transactions, or -1.
func (s *server) lastLogBefore(ctx context.Context, files []string, wanted gtid.List) int {
	for i, file := range slices.Backward(files) {
		r, err := s.One(ctx, "SHOW BINLOG EVENTS IN ? LIMIT 1, 1", file)
		if err != nil || r["Event_type"] != "Previous_gtids" {
			return -1
		}

		if before, err := gtid.Parse(r["Info"]); err == nil && before.Behind(wanted) == wanted.Count() {
			return i
		}
	}

	return -1
}

func (m mySQL) findTail(ctx context.Context, s *server, shared gtid.List) (tail, error) {
	t := tail{own: s.extraGTIDs(shared)}
	counted := 0
	t.files = m.scan(ctx, s, t.own, logMark{}, func(n int, event sqlconn.Row) {
		if n != counted && changesData(event) {
			t.transactions++
			counted = n
		}
	})
	if t.files == nil {
		return tail{}, ctx.Err()
	}

	return t, nil
}

// changesData reports whether an event of SHOW BINLOG EVENTS may change more than the heartbeat.
func changesData(event sqlconn.Row) bool {
	switch kind := event["Event_type"]; kind {
	case "Query":
		return event["Info"] != "BEGIN" && event["Info"] != "COMMIT"
	case "Table_map":
		return !strings.HasSuffix(event["Info"], " (drover.heartbeat)")
	default:
		return kind != "Xid" && kind != "Rows_query" && kind != "Update_rows"
	}
}

// saveTail leaves the GTIDs out, so that the file can be run on the primary as new transactions.
func (mySQL) saveTail(ctx context.Context, c *Cluster, t tail, w io.Writer) error {
	return c.runClient(ctx, c.self, nil, w, "mysqlbinlog",
		"--read-from-remote-server", "--to-last-log", "--verbose", "--skip-gtids", "--include-gtids="+t.own.String(),
		t.files[0])
}

func (m mySQL) rewind(ctx context.Context, s *server, t tail, _ gtid.List) error {
	if err := s.detach(ctx); err != nil {
		return err
	}
	return m.forget(ctx, s, t.own)
}

// forget removes transactions from the history of s, whose SQL thread is stopped. MySQL can only
// empty the history and set it again, so the database session.CloningMark guards the time in
// between.
func (m mySQL) forget(ctx context.Context, s *server, own gtid.List) error {
	if err := s.writeLocal(ctx, "reset the binary log", "CREATE DATABASE IF NOT EXISTS "+session.CloningMark); err != nil {
		return err
	}

	executed, err := s.ExecutedGTIDs(ctx)
	if err != nil {
		return err
	}

	return m.setHistory(ctx, s, nil, own.Lacks(executed))
}

func (m mySQL) setHistory(ctx context.Context, s *server, _, position gtid.List) error {
	return s.writeLocal(ctx, "set its position",
		s.Spell("RESET MASTER; SET GLOBAL gtid_purged=?; DROP DATABASE "+session.CloningMark), position.String())
}

func (m mySQL) findUpkeep(ctx context.Context, s, p *server, mark logMark) *upkeep {
	own := s.SlavePos.Lacks(s.History)
	if p != nil {
		own = s.extraGTIDs(s.sharedHistory(p))
	}
	if len(own) == 0 || !s.Source.Exists() {
		return nil
	}

	harmless := true
	files := m.scan(ctx, s, own, mark, func(_ int, event sqlconn.Row) {
		harmless = harmless && isUpkeepEvent(event)
	})
	if files == nil || !harmless {
		return nil
	}

	return &upkeep{last: own}
}

// isUpkeepEvent reports whether an event of SHOW BINLOG EVENTS changes no row, not even the heartbeat's.
func isUpkeepEvent(event sqlconn.Row) bool {
	kind := event["Event_type"]
	if kind == "Query" && upkeepPattern.MatchString(event["Info"]) {
		return true
	}
	return kind != "Table_map" && !changesData(event)
}

func (m mySQL) forgetUpkeep(ctx context.Context, s *server, u *upkeep) error {
	ctx = context.WithoutCancel(ctx)
	resume := s.Source.Applying

	if err := s.Do(ctx, "stop applying", "STOP REPLICA SQL_THREAD"); err != nil {
		return err
	}

	err := s.refresh(ctx)
	// Later transactions of its own would be left without the binary log that shows them.
	if err == nil && s.SlavePos.Lacks(s.History).String() == u.last.String() {
		err = m.forget(ctx, s, u.last)
	}
	if resume && err == nil {
		_ = s.Exec(ctx, "START REPLICA SQL_THREAD") // the status shows a thread that stays stopped
	}
	if err != nil {
		return err
	}

	return s.refresh(ctx)
}
