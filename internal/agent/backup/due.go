package backup

import (
	"cmp"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
)

// dueKind returns the kind of backup that is due, or "". lacks is what the new backup would miss. An earlier backup
// satisfies the schedule only if it misses nothing else.
func (s *scheduler) dueKind(info mariadb.Info, lacks catalog.Lacks) catalog.Kind {
	fits := func(b *catalog.Backup) bool { return b.Valid() && b.Covers(lacks) }
	now := s.Now()
	next := s.next(s.catalog, now, fits)
	last := s.catalog.Newest(fits)
	switch {
	case next == nil:
	case !next.Time.After(now):
		return next.Kind
	case last != nil && last.Server == s.Name && last.Database != nil && info.Timeline != "" && last.Database.Timeline != info.Timeline:
		return catalog.Full // the data directory was replaced, and no backup leads to its binary logs
	case last != nil && last.Database != nil && s.hasCurrentLogs(info) && (promotedSince(last, info) || s.logsHaveEnded(last)):
		return catalog.Incremental // or full, if this server has no backup to build on
	}

	return ""
}

// hasCurrentLogs reports whether this server (info) archives binary logs that have the site's newest commits.
func (s *scheduler) hasCurrentLogs(info mariadb.Info) bool {
	archives := s.MariaDB != nil && s.MariaDB.LogsEvery != 0 && info.Logs != ""
	return archives && !info.Closed && (!info.Replica || s.fresh(info))
}

// promotedSince reports whether there was a failover or a switchover after a backup of the database
// (last). The binary logs that follow that backup may have ended, or may end with a rejoin.
func promotedSince(last *catalog.Backup, info mariadb.Info) bool {
	return info.Epoch > cmp.Or(last.Database.Epoch, last.Started.UnixMilli())
}

// hasReplaced reports whether this server (me) is the only one left after a failover, while the last record of the dead
// primary still ranks first.
func (s *scheduler) hasReplaced(me, first Server, info mariadb.Info) bool {
	last := s.catalog.Newest(func(b *catalog.Backup) bool { return b.Valid() && b.Database != nil })
	return me.Role == Primary &&
		first.Role == Primary &&
		!me.StaleFiles &&
		info.Replicas == 0 &&
		last != nil &&
		promotedSince(last, info)
}

// logsHaveEnded reports whether the binary logs that follow another server's backup (last) have
// stopped growing, as when that server has died. Without a new backup, no later commit could be
// restored.
func (s *scheduler) logsHaveEnded(last *catalog.Backup) bool {
	limit := max(s.Takeover, time.Minute+2*s.MariaDB.LogsEvery)
	return last.Server != s.Name &&
		s.read.Sub(s.started) > limit &&
		s.read.Sub(s.logsEnd) > limit &&
		s.read.Sub(last.Time) > limit
}

// leavesToFirst reports whether this server should leave a due backup to the server that ranks
// first for taking backups. That is so if the last backup was incomplete, missed at most what this
// one would miss (lacks), and the next is not yet overdue. Without this rule, servers that all miss
// the same data would all count as failing, and each would take every backup.
func (s *scheduler) leavesToFirst(lacks catalog.Lacks) bool {
	last := s.catalog.Newest((*catalog.Backup).Valid)
	return last != nil &&
		last.Partial &&
		last.Covers(lacks) &&
		!s.overdue(&Job{Time: last.Time, Seconds: last.Seconds}, s.Now())
}

// dueVerify returns the backup that is due for a verify, or nil. The newest complete backup comes first, then a newer
// incomplete backup.
func (s *scheduler) dueVerify(me Server) *catalog.Backup {
	for _, b := range []*catalog.Backup{s.catalog.Newest(whole), s.catalog.Newest((*catalog.Backup).Valid)} {
		if b != nil && s.Config.Verify.Due(s.lastVerify(me, b.Partial).Local(), s.Now()) {
			return b
		}
	}
	return nil
}

// lastVerify returns when a backup last passed the deepest verification that this server (me) can
// run: a test restore if it has the decryption key, otherwise a hash check. If partial is set, it
// looks at the incomplete backups instead of the complete ones.
func (s *scheduler) lastVerify(me Server, partial bool) time.Time {
	passed := func(b *catalog.Backup) time.Time {
		if me.HasKey {
			return b.Check.Proven
		}
		return b.Check.Hashed
	}

	hasPassed := func(b *catalog.Backup) bool { return b.Partial == partial && !passed(b).IsZero() }
	if b := s.catalog.Newest(hasPassed); b != nil {
		return passed(b)
	}

	return time.Time{}
}
