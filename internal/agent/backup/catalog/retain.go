package catalog

import (
	"context"
	"path"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
)

// Retention says which backups to keep, by the number of full backups and by age. A backup stays if
// either rule keeps it.
type Retention struct {
	Full int           // this many valid full backups, and everything after the oldest of them
	For  time.Duration // everything that a restore to a time this long ago needs
	// Doubtful means that the configuration may not say what its author meant. Every backup stays.
	Doubtful bool
}

// Keep returns the backups that stay, each with the reason. It does not read the clock.
//
// Only a backup that is at least as complete can expire another. So an incomplete backup never expires a complete one,
// but does expire older backups that lack the same.
func (c *Catalog) Keep(r Retention) map[*Backup]string {
	keep := map[*Backup]string{}
	done := map[*Backup]bool{}
	for _, b := range c.Backups {
		if !done[b] {
			for peer, reason := range c.keepPeers(r, b) {
				done[peer] = true
				if reason != "" {
					keep[peer] = reason
				}
			}
		}
	}

	b := c.Newest(func(b *Backup) bool { return b.Valid() && !b.Partial && !b.Check.Proven.IsZero() })
	if b != nil && keep[b] == "" {
		keep[b] = "last proven restore"
	}

	c.KeepBases(keep)
	for _, b := range c.Backups {
		if r.Doubtful && keep[b] == "" {
			keep[b] = "retention in doubt"
		}
	}

	return keep
}

// KeepBases adds to keep every backup that a backup in keep builds on.
func (c *Catalog) KeepBases(keep map[*Backup]string) {
	for _, b := range slices.Backward(c.Backups) {
		if base := c.Get(b.Parent); keep[b] != "" && base != nil && keep[base] == "" {
			keep[base] = "base of " + b.ID
		}
	}
}

// keepPeers applies the retention rules to the backups that miss the same parts of the site as the
// given backup. It returns the reason to keep each, or "" if it expires.
func (c *Catalog) keepPeers(r Retention, one *Backup) map[*Backup]string {
	reasons := map[*Backup]string{}
	fulls := 0
	covered := false
	var age span
	for _, b := range slices.Backward(c.Backups) {
		if !b.Covers(one.Missing()) {
			continue
		}

		switch {
		case !one.Covers(b.Missing()):
		case fulls < max(r.Full, 1):
			reasons[b] = "keep_full"
		case !covered:
			reasons[b] = "keep_for"
		default:
			reasons[b] = ""
		}

		if !b.Missing().Has(Unknown) && b.Valid() && !b.Check.Failed {
			covered = age.add(b.Time) >= r.For
			if b.Kind == Full {
				fulls++
			}
		}
	}

	return reasons
}

// A span measures a backup's age for retention, by adding up the gaps between backups from the
// newest back. The longest gap counts only as much as the second longest: it may be a clock that
// jumped, or a month without backups. The age is at most the range of the times: when two servers
// take turns, the gaps count the difference between their clocks at each turn.
type span struct {
	last, earliest, latest time.Time
	sum, longest, second   time.Duration
}

func (s *span) add(t time.Time) time.Duration {
	if gap := s.last.Sub(t); gap > 0 {
		shorter := min(gap, s.longest)
		s.sum += shorter
		s.second = max(s.second, shorter)
		s.longest = max(s.longest, gap)
	}

	if s.earliest.IsZero() || t.Before(s.earliest) {
		s.earliest = t
	}
	if t.After(s.latest) {
		s.latest = t
	}

	s.last = t
	return min(s.sum+s.second, s.latest.Sub(s.earliest))
}

// RemoveFolder deletes the folder of a backup or a binary log. It deletes the JSON records first, so a crash can't
// leave a partial folder that looks complete.
func RemoveFolder(ctx context.Context, r *archive.Repository, folder string) error {
	files, err := r.List(ctx, folder)
	for _, records := range []bool{true, false} {
		for _, f := range files {
			if err == nil && (path.Ext(f.Name) == ".json") == records {
				err = r.Remove(ctx, f.Name)
			}
		}
	}

	return err
}
