package mariadb

import (
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// forgetUpkeep removes errant maintenance statements (u), such as ANALYZE, from the GTID history of
// the replica s, which takes a RESET MASTER. It then resumes applying. The relay log stays, and
// with it the commits that s has acknowledged. s must be locked.
func (m mariaDB) forgetUpkeep(ctx context.Context, s *server, u *upkeep) error {
	ctx = context.WithoutCancel(ctx)

	// With both threads stopped, START SLAVE would delete the relay log.
	shouldApply := s.Source.Applying || s.Source.SQLError != ""
	resume := shouldApply && !s.Source.IOStopped()

	if err := s.Do(ctx, "stop applying", "STOP SLAVE SQL_THREAD"); err != nil {
		return err
	}

	err := m.resetWithout(ctx, s, u)
	if resume {
		_ = s.Exec(ctx, "START SLAVE SQL_THREAD") // the status shows a thread that stays stopped
	}
	if err != nil {
		return err
	}

	return s.refresh(ctx)
}

// resetWithout empties the binary log of s, and sets its history again without u. It does nothing if s has logged more
// transactions of its own since u was found.
func (mariaDB) resetWithout(ctx context.Context, s *server, u *upkeep) error {
	before, err := s.One(ctx, "SELECT @@gtid_binlog_state state")
	if err != nil {
		return err
	}

	if err := s.refresh(ctx); err != nil {
		return err
	}
	if s.Written(s.History).String() != u.written.String() {
		return nil
	}

	history := slices.DeleteFunc(slices.Clone(s.History), func(g gtid.ID) bool { return slices.Contains(u.last, g) })
	history = append(history, u.earlier...)
	position := gtid.Farthest(s.SlavePos, history)

	// The server finishes a compound statement even if we die.
	const reset = "IF @@gtid_binlog_state=? THEN RESET MASTER; SET GLOBAL gtid_binlog_state=?; END IF"
	return s.Do(ctx, "reset the binary log", reset, before["state"], history.UpTo(position).String())
}

// forgive repairs each replica whose only errant transactions are maintenance statements (see upkeep). The other
// replicas stay errant. The servers must be locked.
func (l servers) forgive(ctx context.Context) {
	for _, s := range l.usable().where((*server).Errant) {
		if u := s.dialect.findUpkeep(ctx, s, nil, logMark{}); u != nil {
			l.awaitReplicas(ctx, s)
			_ = s.dialect.forgetUpkeep(ctx, s, u) // it stays errant, which every command reports
		}
	}
}

// awaitReplicas waits up to pauseLimit for the other replicas to apply as much as s has, because s is about to reset
// its binary logs.
func (l servers) awaitReplicas(ctx context.Context, s *server) {
	canCatchUp := l.usable().without(s).where(func(peer *server) bool {
		return peer.Source.Applying && !peer.Broken() && peer.Received().Behind(s.SlavePos) == 0
	})

	// A timeout is no error. A replica that stays behind needs a clone if s is promoted.
	_ = session.Poll(ctx, pauseLimit, func() (bool, error) {
		for _, peer := range canCatchUp {
			if err := peer.refresh(ctx); err == nil && peer.Applied.Behind(s.SlavePos) > 0 {
				return false, nil
			}
		}
		return true, nil
	})
}

// onlyUpkeep returns the maintenance statements of s if they are its only transactions that the primary p lacks, or
// else nil.
func (s *server) onlyUpkeep(ctx context.Context, p *server) *upkeep {
	own := s.extraGTIDs(s.sharedHistory(p))
	if len(own) == 0 || slices.ContainsFunc(own, func(g gtid.ID) bool { return !s.Wrote(g) }) {
		return nil
	}
	return s.dialect.findUpkeep(ctx, s, p, logMark{})
}

// forgiveFor removes errant maintenance statements, such as ANALYZE, from the GTID history of s, if they are its only
// transactions that the primary p lacks. The caller must hold the advisory lock of s.
func (s *server) forgiveFor(ctx context.Context, p *server) error {
	u := s.onlyUpkeep(ctx, p)
	if u == nil {
		return nil
	}

	if err := s.dialect.forgetUpkeep(ctx, s, u); err != nil {
		return err
	}

	// The replica applies again. With stale facts of the primary, the newest transactions would seem errant.
	return p.refresh(ctx)
}

// needLogsOf reports whether a working replica is behind a position that s has. If s reset its
// binary logs and were then promoted, that replica could not follow s.
func (l servers) needLogsOf(s *server, position gtid.List) bool {
	return slices.ContainsFunc(l.usable().without(s), func(other *server) bool {
		return other.Source.Running() && !other.Broken() && other.Applied.Behind(position) > 0
	})
}

// An upkeepWatch lets an agent find errant maintenance statements on its replica without reading the same binary log
// twice.
type upkeepWatch struct {
	mark    logMark
	checked string // the GTID position at which found was determined
	found   *upkeep
	reached gtid.List // what the replica had applied then; MySQL goes on applying, so others may never be level with it
}

func (w *upkeepWatch) update(ctx context.Context, s *server) {
	if !s.Usable() || !s.Source.Exists() {
		*w = upkeepWatch{}
		return
	}

	if !s.Errant() {
		s.Batch(ctx, &s.polls.mark, func(ctx context.Context) {
			short, cancel := context.WithTimeout(ctx, session.AnswerTimeout)
			defer cancel()

			// The facts in s must stay as old as the primary's: see calmWatch.
			now := *s

			r, err := s.One(short, s.Spell("SHOW MASTER STATUS"))
			if err == nil && now.refresh(ctx) == nil && !now.Errant() {
				*w = upkeepWatch{mark: logMark{r["File"], r.Uint("Position"), now.History}}
			}
		})

		return
	}

	if position := s.ErrantGTIDs().String(); position != w.checked {
		w.found = s.dialect.findUpkeep(ctx, s, nil, w.mark)
		w.checked = position
		w.reached = s.SlavePos
	}
}
