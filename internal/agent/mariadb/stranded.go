package mariadb

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// aheadOf reports whether the replica s has a higher position than its primary p, as after RESET
// MASTER on p. s then receives nothing, and would later skip the transactions that reuse its
// sequence numbers. The caller must have read the state of p after that of s.
func (s *server) aheadOf(p *server) bool {
	if p.UUID != "" {
		return s.Follows(p.Address) && p.Writable && p.Applied.Behind(p.Written(s.Received())) > 0
	}

	return s.Follows(p.Address) && p.Writable && slices.ContainsFunc(s.Received(), func(g gtid.ID) bool {
		last := p.Applied.LastSeq(g.Domain)
		return last > 0 && last < g.Seq
	})
}

// skipped reports whether the replica s receives from its MySQL primary p, but lacks transactions
// that are in no binary log there. By default, a dump of a server with GTIDs turns the log off and
// adds to gtid_purged, and MySQL compares that set only when a replica connects. The caller must
// have read the state of s after that of p.
func (s *server) skipped(p *server) bool {
	return s.Follows(p.Address) && s.Source.Connected() && s.Source.ByGTID && s.FullHistory().Behind(p.Purged) > 0
}

// foreign returns the transactions of the MySQL replica s that its primary p lacks, and that
// neither of them has written. They come from SET gtid_next, a replayed binary log or a dump. The
// caller must have read the state of p after that of s.
func (s *server) foreign(p *server) gtid.List {
	if p.UUID == "" || !s.Follows(p.Address) || !p.Writable {
		return nil
	}
	return slices.DeleteFunc(p.Applied.Lacks(s.Applied), func(g gtid.ID) bool { return s.Wrote(g) || p.Wrote(g) })
}

// mismatched reports whether the replica s has missed transactions of its primary p for good.
func (s *server) mismatched(p *server) bool { return s.aheadOf(p) || s.skipped(p) }

// keepsAll reports whether the replica s applies all that it acknowledges, and has missed nothing
// of its primary p before.
func (s *server) keepsAll(p *server) bool {
	return s.Source.Applying && !s.Broken() && !s.skipped(p) && s.Source.Filter == ""
}

// strand records, in the table drover.notes on s only, that the replica s is mismatched and needs a fresh clone.
// It also turns semi-sync off on s. The note is needed because positions no longer show the fault once the primary has
// passed s.
func (s *server) strand(ctx context.Context) error {
	return s.writeLocal(ctx, "mark its position as void",
		s.Spell("SET GLOBAL rpl_semi_sync_slave_enabled=0; ")+createNotes+"; REPLACE INTO drover.notes VALUES (?, ?)",
		topology.StrandedNote, topology.EncodeNote(s.Received().String()))
}

// strandAhead marks each mismatched replica of the primary p as stranded: it needs a fresh clone. The
// caller must hold the servers' advisory locks (GET_LOCK). Afterwards, no healthy replica seems to be ahead of p.
func (l servers) strandAhead(ctx context.Context, p *server) error {
	suspects := l.usable().where(func(s *server) bool {
		return !s.Stranded() && (s.mismatched(p) || len(s.foreign(p)) > 0)
	})
	if len(suspects) == 0 {
		return nil
	}

	// The order of two readings can cause a false suspicion. So each check gets the order that it needs.
	for _, s := range suspects {
		if err := p.refresh(ctx); err != nil {
			return err
		}
		if !s.aheadOf(p) {
			if err := s.refresh(ctx); err != nil || !s.skipped(p) {
				continue
			}
		}

		if err := s.strand(ctx); err != nil {
			return err
		}
		if err := s.refresh(ctx); err != nil {
			return err
		}
	}

	// The primary is read last, because a replica that is read later than a busy primary seems to be ahead of it.
	return p.refresh(ctx)
}

// A reading is a snapshot of how far a replica had read its source's binary log, and of the primary's position at that
// time.
type reading struct {
	file    string
	offset  uint64
	primary gtid.List
}

func (s *server) reading(p *server) reading {
	return reading{s.Source.LogFile, s.Source.LogPos, p.Applied}
}

// standsAt reports whether the replica s is stalled: it is connected but has received nothing since the snapshot r was
// taken, although the primary had more transactions then.
func (s *server) standsAt(r reading) bool {
	return s.Source.Connected() &&
		s.Source.LogFile == r.file &&
		s.Source.LogPos == r.offset &&
		s.Received().Behind(r.primary) > 0
}
