package backup

import (
	"context"
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
)

// Pruned lists which backups the retention rules keep or delete, and which binary logs and
// unfinished backups they delete.
type Pruned struct {
	Backups    []Verdict `json:"backups"`
	Logs       []string  `json:"binary_logs,omitempty"` // folders that go
	Unfinished []string  `json:"unfinished,omitempty"`  // folders that go
}

// A Verdict is what retention does with one backup.
type Verdict struct {
	ID   string `json:"id"`
	Size int64  `json:"size"`
	Keep string `json:"keep"` // why it stays; "" if it goes
}

// removed returns the IDs of the backups to delete, newest first, so a base is never deleted before the backups that
// build on it.
func (p *Pruned) removed() (ids []string) {
	for _, v := range slices.Backward(p.Backups) {
		if v.Keep == "" {
			ids = append(ids, v.ID)
		}
	}
	return ids
}

// Prune removes the backups and binary logs that retention does not keep. With dry, it only lists them.
func (s *Site) Prune(ctx context.Context, dry bool) (*Pruned, error) {
	if !dry {
		_, end, err := s.begin(ctx, changing)
		if err != nil {
			return nil, err
		}
		defer end()
	}

	return s.prune(ctx, dry)
}

func (s *Site) prune(ctx context.Context, dry bool) (*Pruned, error) {
	if p, err := s.pruneAtStore(ctx, dry); p != nil || err != nil {
		return p, err
	}

	p, err := s.planPrune(ctx)
	if err != nil || dry || len(p.removed())+len(p.Logs)+len(p.Unfinished) == 0 {
		return p, err
	}

	lock, err := s.lock(ctx, verifying)
	if err != nil {
		return nil, err
	}
	defer lock.Close()

	if p, err = s.planPrune(ctx); err != nil { // that verify may have found damage
		return nil, err
	}

	return p, s.removePruned(ctx, p)
}

func (s *Site) removePruned(ctx context.Context, p *Pruned) error {
	s.Meter.Begin("removing old backups", 0, "")
	for _, folder := range slices.Concat(p.removed(), p.Logs, p.Unfinished) {
		if err := catalog.RemoveFolder(ctx, s.repo, folder); err != nil {
			return err
		}
	}

	return nil
}

func (s *Site) planPrune(ctx context.Context) (*Pruned, error) {
	c, err := s.Catalog(ctx)
	if err != nil {
		return nil, err
	}
	return s.planKeeping(ctx, c, c.Keep(s.Keep))
}

// planKeeping lists all that the backups in keep don't need.
func (s *Site) planKeeping(ctx context.Context, c *catalog.Catalog, keep map[*catalog.Backup]string) (*Pruned, error) {
	logs, _, err := binlog.Load(ctx, s.repo)
	if err != nil {
		return nil, err
	}

	p := &Pruned{Backups: []Verdict{}}
	var kept []*catalog.Backup
	for _, b := range c.Backups {
		if errors.Is(b.Unreadable, archive.ErrNewer) { // it may stand on any of the others
			return nil, b.Unreadable
		}

		p.Backups = append(p.Backups, Verdict{b.ID, b.Size(), keep[b]})
		if keep[b] != "" {
			kept = append(kept, b)
		}
	}

	if s.Keep.Doubtful {
		return p, nil
	}

	p.Logs = logs.Expired(catalog.Positions(kept))

	for _, id := range c.Unfinished {
		// Another server may still be writing this backup, so delete it only together with a newer backup.
		gone := p.removed()
		if len(gone) > 0 &&
			id < gone[0] &&
			!slices.ContainsFunc(kept, func(b *catalog.Backup) bool { return b.Parent == id }) {
			p.Unfinished = append(p.Unfinished, id)
		}
	}

	return p, nil
}
