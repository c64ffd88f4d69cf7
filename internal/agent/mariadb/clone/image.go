package clone

import (
	"context"
	"errors"
	"fmt"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// An Image describes an SQL dump of all data of a server.
type Image struct {
	Position gtid.List
	lacksXA  bool // an XA transaction may have been prepared, whose rows are before the position but not in the dump
	manifest compare.Manifest
	exact    bool // the dump fails if a load would not give the same data
}

// A Copy is a dump of the primary in a temporary file.
type Copy struct {
	Image
	spool *spool
}

// NewCopy returns an empty copy, for Fetch to fill. The caller must close it.
func (c *Cloner) NewCopy() (*Copy, error) {
	file, err := newSpool(c.Folder)
	if err != nil {
		return nil, err
	}
	return &Copy{Image: Image{exact: true}, spool: file}, nil
}

// Close frees the copy's disk space.
func (c *Copy) Close() { c.spool.close() }

// Fetch dumps all data of the primary into an empty copy. It fails if a load would not give the same data.
func (c *Cloner) Fetch(ctx context.Context, primary *Server, into *Copy) error {
	return awaitXA(ctx, func() error { return c.dump(ctx, primary, &into.Image, into.spool) })
}

// Install replaces all data of the local server with the copy, and verifies the result. The argument upgrade comes
// from Check. The server stays marked as cloning until the caller has set its history.
func (c *Cloner) Install(ctx context.Context, copied *Copy, upgrade bool) error {
	if err := c.replaceData(ctx, func() error { return c.loadParts(ctx, copied.spool) }); err != nil {
		return err
	}

	if upgrade {
		err := c.Local.RunClient(ctx, nil, nil, "mariadb-upgrade", "--force", "--upgrade-system-tables",
			"--skip-write-binlog")
		if err != nil {
			return err
		}
	}

	return c.verify(ctx, &copied.manifest)
}

// verify returns an error unless the local server has exactly the data of the manifest.
func (c *Cloner) verify(ctx context.Context, m *compare.Manifest) error {
	c.Meter.Begin("comparing the copy", 0, "rows")
	return c.Local.withSession(ctx, func(s *Server) error {
		var found []compare.Finding
		err := s.Exec(ctx, compare.Settings)
		if err == nil {
			found, err = m.Check(ctx, s.Session, c.Meter.Set)
		}
		if err != nil {
			return fmt.Errorf("compare the copy: %w", err)
		}

		if len(found) > 0 {
			c.Notify("To accept a difference, add verify_skip %q to drover.conf.",
				found[0].Path())
			return errors.New("the copy differs: " + compare.Summarize(found, len(found)))
		}

		return nil
	})
}
