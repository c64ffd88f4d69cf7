package backup

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/agent/backup/mariadb"
	"github.com/drover-lvs/drover/internal/agent/backup/tree"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A chain is a full backup followed by the backups that build on it. Verify and restore both unpack it with the
// functions here.
type chain []*catalog.Backup

func (c chain) last() *catalog.Backup { return c[len(c)-1] }

func (c chain) sum(size func(*catalog.Backup) int64) (bytes int64) {
	for _, b := range c {
		bytes += size(b)
	}
	return bytes
}

// Compared counts the files, tables and rows that were compared with the backup's checksums.
type Compared = wire.Compared

func (s *Site) checkHashes(ctx context.Context, c chain) error {
	count := s.step("checking hashes", progress.Bytes)(c.sum((*catalog.Backup).Size))
	for _, b := range c {
		if err := b.CheckHashes(ctx, s.repo, count); err != nil {
			return err
		}
	}

	return nil
}

// manifest reads the list of all files that the chain unpacks to.
func (s *Site) manifest(ctx context.Context, c chain) (tree.Manifest, error) {
	m := tree.Manifest{}
	err := s.repo.Read(ctx, c.last().Files.Notes, nil, m.Read)
	return m, err
}

// unpackFiles unpacks a full backup and its incremental backups (c) into the folder root. It takes only the files at or
// below the path top, unless one of them is a hard link to a file elsewhere: then it unpacks all files.
func (s *Site) unpackFiles(ctx context.Context, c chain, m tree.Manifest, root, top string) error {
	if err := os.MkdirAll(root, 0o700); err != nil {
		return err
	}

	size := c.sum(func(b *catalog.Backup) int64 { return b.Files.Archive.Size })
	count := s.step("unpacking files", progress.Bytes)(size)

	for _, b := range c {
		err := s.repo.Read(ctx, b.Files.Archive, count, func(r io.Reader) error {
			return tree.Unpack(ctx, r, root, top)
		})
		if errors.Is(err, tree.ErrLinkOutside) {
			return s.unpackFiles(ctx, c, m, root, "/")
		}
		if err != nil {
			return err
		}
	}

	return m.SetAttributes(ctx, root, top)
}

// compareFiles compares the unpacked files at or below top with the manifest, and adds their number and size to total.
func (s *Site) compareFiles(ctx context.Context, m tree.Manifest, root, top string, total *Compared) error {
	files, bytes := m.Total(top)
	total.Files += files
	total.Bytes += bytes

	count := s.step("comparing files", progress.Bytes)(bytes)
	return m.Compare(ctx, root, top, count)
}

// unpackDatabase unpacks and prepares a chain as the data directory data, which must not exist yet.
func (s *Site) unpackDatabase(ctx context.Context, c chain, data string) error {
	server := c.last().Database.Server()
	size := c.sum(func(b *catalog.Backup) int64 { return b.Database.Archive.Size })
	count := s.step("unpacking and preparing "+string(server.Flavor), progress.Bytes)(size)

	// The full backup is unpacked in place. Each later backup is unpacked beside it, and Prepare merges the two.
	folder := data
	for _, b := range c {
		unpack := func(r io.Reader) error { return mariadb.Unpack(ctx, server, r, data, folder) }
		if err := s.repo.Read(ctx, b.Database.Archive, count, unpack); err != nil {
			return err
		}

		if err := mariadb.Prepare(ctx, server, data, folder); err != nil {
			return fmt.Errorf("prepare %s, made by %s %s: %w", b.ID, server.Flavor, b.Database.Version, err)
		}

		folder = data + ".increment"
	}

	return nil
}

// proveDatabase starts a throw-away server on the unpacked data directory (data). It compares each
// table that the callback wanted selects with the checksum recorded in the backup. The caller
// closes the returned server.
func (s *Site) proveDatabase(
	ctx context.Context, db *catalog.Database, data, work string, wanted func(mariadb.Table) bool, total *Compared,
) (*mariadb.Scratch, error) {
	tables, err := s.readTableNotes(ctx, db.Notes)
	if err != nil {
		return nil, err
	}

	tables = slices.DeleteFunc(tables, func(t mariadb.Table) bool { return !wanted(t) })

	var options []string
	if s.MariaDB != nil {
		options = s.MariaDB.ServerOptions
	}

	s.Meter.Begin("starting a throw-away "+string(db.Server().Flavor), 0, "")

	scratch, err := mariadb.StartScratch(ctx, db.Server(), data, work, db.Layout, db.Settings, options)
	if err != nil {
		return nil, err
	}

	for _, t := range tables {
		if t.Sum != "" {
			total.Tables++
			total.Rows += t.Rows
		}
	}

	total.Notes.AddSome(unnoted(tables))
	for _, t := range tables {
		// If the backup is not encrypted, the catalog already names the damaged tables.
		if t.Damaged && len(s.Recipients) > 0 {
			total.Notes.Add("the backup lacks table %q, which was damaged", t)
		}
	}

	count := s.step("comparing tables", "rows")(total.Rows)
	if err := scratch.Compare(ctx, tables, count); err != nil {
		scratch.Close()
		return nil, err
	}

	return scratch, nil
}

// readTableNotes reads a backup's list of tables, with their row counts and checksums.
func (s *Site) readTableNotes(ctx context.Context, notes archive.File) (all []mariadb.Table, err error) {
	err = s.repo.Read(ctx, notes, nil, func(r io.Reader) error { return json.NewDecoder(r).Decode(&all) })
	return all, err
}
