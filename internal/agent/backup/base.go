package backup

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/blocks"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
	"github.com/drover-lvs/drover/internal/net/flavor"
)

// memory returns the local folder that holds the state of backup id, which a later incremental or
// differential backup needs. Reading that state from an encrypted repository would take the secret
// key.
func (s *Site) memory(id string) string { return filepath.Join(s.state, "bases", id) }

// blocksFile returns the local file with the hashes of the blocks in a backup of MySQL.
func (s *Site) blocksFile(id string) string { return filepath.Join(s.memory(id), "blocks.json") }

// pending returns the path of a marker that exists while this machine writes backup id.
func (s *Site) pending(id string) string { return filepath.Join(s.memory(id), "pending") }

// candidate returns the backup that a new incremental or differential backup would build on, or
// nil. Inodes and LSNs differ between machines, so only this server's backups qualify.
func (s *Site) candidate(c *catalog.Catalog, kind catalog.Kind, reduced bool) *catalog.Backup {
	return c.Newest(func(b *catalog.Backup) bool {
		if b.Unreadable != nil {
			return exists(s.memory(b.ID))
		}
		kindFits := kind == catalog.Incremental || b.Kind == catalog.Full
		return b.Server == s.Name && b.Reduced() == reduced && kindFits
	})
}

// chooseBase picks the earlier backup that this incremental or differential backup builds on. If
// none can serve as its base, it returns the reason in whyNot.
func (r *run) chooseBase(ctx context.Context, c *catalog.Catalog) (whyNot string, err error) {
	b := r.candidate(c, r.made.Kind, r.made.Reduced())
	if b == nil {
		return "this server has no earlier backup to build on", nil
	}

	if why := r.misfit(b); why != "" {
		return why, nil
	}

	chain, _ := c.Chain(b) // a valid backup has its bases
	for _, link := range chain {
		if link.Check.Failed {
			return "the last verify of " + link.ID + " failed", nil
		}
	}

	if r.HashBase {
		if err := r.checkHashes(ctx, chain); archive.Damaged(err) {
			r.blame(ctx, c, b, err)
			return err.Error(), nil
		} else if err != nil {
			return "", err
		}
	}

	if b.Files != nil {
		base, err := tree.LoadBase(r.memory(b.ID))
		if count, _ := base.Total(); err != nil || count != b.Files.Count {
			return fmt.Sprintf("this machine has lost its list of the files in %s", b.ID), nil
		}
		r.files = base
	}

	if b.Database != nil && r.server.Flavor == flavor.MySQL {
		base := new(blocks.Hashes)
		if archive.LoadRecord(r.blocksFile(b.ID), base) != nil {
			return fmt.Sprintf("this machine has lost its list of the database's blocks in %s", b.ID), nil
		}
		r.blocks = base
	}

	r.made.Parent = b.ID
	if b.Database != nil {
		r.since = b.Database.ToLSN
	}

	return "", nil
}

func (r *run) misfit(b *catalog.Backup) string {
	files := r.made.Files
	db := r.made.Database
	switch {
	case !b.Valid():
		return b.Problem
	case (files == nil) != (b.Files == nil), (db == nil) != (b.Database == nil),
		files != nil && (!slices.Equal(files.Folders, b.Files.Folders) || !slices.Equal(files.Exclude, b.Files.Exclude)):
		return "the list of what to back up has changed since " + b.ID
	case b.Recipients != r.made.Recipients:
		return "the recipients have changed since " + b.ID
	case db != nil && b.Database.Damaged > 0:
		return b.ID + " lacks a damaged table"
	case db != nil && db.Timeline != b.Database.Timeline:
		return fmt.Sprintf("%s's data directory was replaced after %s", r.server.Flavor, b.ID)
	case db != nil && (db.Version != b.Database.Version || db.Layout != b.Database.Layout):
		return fmt.Sprintf("%s's version or file layout has changed since %s", r.server.Flavor, b.ID)
	}

	return ""
}

// recipientList returns the public age keys, sorted and joined by spaces. One key must decrypt a whole chain of
// backups.
func (c *Config) recipientList() string {
	return strings.Join(slices.Sorted(slices.Values(c.Recipients)), " ")
}

// tidy removes the remains of this machine's interrupted backups, and the local state of backups that no new backup can
// build on. It returns the repository's list of backups as it was before the cleanup.
func (s *Site) tidy(ctx context.Context) (*catalog.Catalog, error) {
	c, err := s.Catalog(ctx)
	if err != nil {
		return nil, err
	}

	var needed []*catalog.Backup
	for _, reduced := range []bool{false, true} {
		needed = append(needed, s.candidate(c, catalog.Incremental, reduced), s.candidate(c, catalog.Differential, reduced))
	}

	entries, _ := os.ReadDir(s.memory("")) // there is none before the first backup
	for _, e := range entries {
		id := e.Name()
		if slices.Contains(c.Unfinished, id) && exists(s.pending(id)) {
			// An append-only repository refuses this, and prunes the folder later.
			if err := catalog.RemoveFolder(ctx, s.repo, id); err != nil && !errors.Is(err, fs.ErrPermission) {
				return nil, err
			}
		}

		if b := c.Get(id); b == nil || !slices.Contains(needed, b) {
			if err := os.RemoveAll(s.memory(id)); err != nil {
				return nil, err
			}
		}
	}

	return c, nil
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
