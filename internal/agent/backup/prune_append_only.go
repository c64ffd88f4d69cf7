package backup

import (
	"cmp"
	"context"
	"maps"
	"path/filepath"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/binlog"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/served"
	"github.com/drover-lvs/drover/internal/agent/backup/store"
)

// pruneAppendOnly prunes on the store's machine. The rules in keep and all recent files may come
// from an intruder. So it removes only what a newer full backup had already replaced when the
// policy's period began.
func pruneAppendOnly(ctx context.Context, f *served.Folder, folder string, keep catalog.Retention, dry bool) (*Pruned, error) {
	policy, err := f.Policy()
	if err != nil {
		return nil, err
	}

	s, err := openLocal(ctx, folder, keep)
	if err != nil {
		return nil, err
	}
	defer s.Close()

	work, end, err := s.begin(ctx, changing)
	if err != nil {
		return nil, err
	}
	defer end()

	start := policy.Start()
	rewound := filepath.Join(work, "past")
	if err := f.Rewind(start, rewound); err != nil {
		return nil, err
	}

	past, err := openLocal(ctx, rewound, catalog.Retention{Full: 1})
	if err != nil {
		return nil, err
	}
	defer past.Close()

	p, err := s.planWithin(ctx, past)
	if err != nil || dry {
		return p, err
	}

	if err := cmp.Or(s.removePruned(ctx, p), f.Forget(start)); err != nil {
		return nil, err
	}

	return p, nil
}

// planWithin is planPrune, limited to what has also expired in an earlier state of the repository.
func (s *Site) planWithin(ctx context.Context, past *Site) (*Pruned, error) {
	old, err := past.planPrune(ctx)
	if err != nil {
		return nil, err
	}

	oldLogs, _, err := binlog.Load(ctx, past.repo)
	if err != nil {
		return nil, err
	}

	c, err := s.Catalog(ctx)
	if err != nil {
		return nil, err
	}

	keep := c.Keep(s.Keep)
	expired := old.removed()
	for _, b := range c.Backups {
		if !slices.Contains(expired, b.ID) {
			keep[b] = cmp.Or(keep[b], "append-only")
		}
	}

	c.KeepBases(keep)

	p, err := s.planKeeping(ctx, c, keep)
	if err != nil {
		return nil, err
	}

	expired = oldLogs.Expired(catalog.Positions(slices.Collect(maps.Keys(keep))))
	p.Logs = slices.DeleteFunc(p.Logs, func(folder string) bool {
		return !slices.Contains(expired, folder) || !s.sameFiles(ctx, past, folder)
	})
	return p, nil
}

// sameFiles reports whether a folder has the same finished files in both repositories.
func (s *Site) sameFiles(ctx context.Context, other *Site, folder string) bool {
	ours, err := s.repo.List(ctx, folder)
	theirs, otherErr := other.repo.List(ctx, folder)
	return cmp.Or(err, otherErr) == nil && slices.Equal(slices.DeleteFunc(ours, store.File.Partial), theirs)
}
