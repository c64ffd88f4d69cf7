package clone

import (
	"cmp"
	"context"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// OldData is a dump of the local server's data from before a clone.
type OldData struct {
	Image Image
	File  string // of plain SQL; empty: the dump is compressed, beside the journal
}

// Replication is the state of the local server's replication before a clone.
type Replication struct {
	History   gtid.List
	SourceID  uint32 // the server_id that it replicates from; 0: none
	Resumable bool   // replication can continue from the position of a dump
}

// SaveOld dumps the local server before a clone, unless rescued is such a dump already. It returns nil if dumping
// fails, as it may after a crash. The clone can go on then, but can't be undone.
func (c *Cloner) SaveOld(ctx context.Context, rescued *OldData) *OldData {
	c.journal().Remove()
	if rescued != nil {
		return rescued
	}

	var old OldData
	err := writeCompressed(c.journal().oldDataFile(), func(file *spool) error {
		return c.dump(ctx, c.Local, &old.Image, file)
	})
	if err != nil {
		if ctx.Err() == nil {
			c.Notify("If the load fails, %s can't get its old data back: %v", c.Local.ServerName, err)
		}
		return nil
	}

	return &old
}

// WriteJournal stores all that Undo needs.
func (c *Cloner) WriteJournal(ctx context.Context, old *OldData, r Replication) error {
	limits, err := c.Local.One(ctx, readLoadLimits)
	if err != nil {
		return err
	}

	return c.journal().write(savedState{
		Format:   journalFormat,
		Rescued:  old.File,
		History:  r.History.String(),
		Position: old.Image.Position.String(),
		Unplaced: old.Image.lacksXA || !r.Resumable,
		Source:   r.SourceID,
		Limits:   limits,
		Digest:   old.Image.manifest.Digest(),
	})
}

// Restored describes the data that Undo has loaded.
type Restored struct {
	Replication
	Position gtid.List
	Lost     []string // the objects that are not as they were
}

// Undo loads the old data that the journal names. The caller then sets the server's history, and removes the journal.
func (c *Cloner) Undo(ctx context.Context) (Restored, error) {
	old, err := c.journal().read()
	if err != nil {
		return Restored{}, err
	}

	lost, err := c.reload(ctx, old)
	if err != nil {
		return Restored{}, err
	}

	lostTable := slices.ContainsFunc(lost, func(name string) bool { return strings.HasPrefix(name, compare.KindTable) })
	return Restored{
		Replication: Replication{History: old.history, SourceID: old.Source, Resumable: !old.Unplaced && !lostTable},
		Position:    old.position,
		Lost:        lost,
	}, nil
}

// reload loads the old data, and returns the objects that are not as they were.
func (c *Cloner) reload(ctx context.Context, old *savedState) (lost []string, err error) {
	f, err := os.Open(cmp.Or(old.Rescued, c.journal().oldDataFile()))
	if err != nil {
		return nil, err
	}
	defer f.Close()

	dump := func(w io.Writer) error {
		if old.Rescued == "" {
			return decompress(w, metered(f, c.Meter))
		}

		_, err := io.Copy(w, metered(f, c.Meter))
		return err
	}

	c.Notify("The clone is unfinished, so %s loads its old data again.", c.Local.ServerName)

	// The load goes on after an error, because the object that has stopped the clone is likely in the old data too.
	if err := c.replaceData(ctx, func() error { return c.runLoader(ctx, dump, "--force") }); err != nil {
		return nil, err
	}

	return c.findLost(ctx, old.Digest)
}

// findLost returns the objects of the digest that the local server lacks, or has in another form.
func (c *Cloner) findLost(ctx context.Context, digest compare.Digest) (lost []string, err error) {
	scope, err := c.Local.Scope(ctx)
	if err != nil {
		return nil, err
	}

	// verify_skip may have changed since the digest was taken, and a skipped object would count as lost.
	scope.Skip = func(compare.Object) bool { return false }

	err = c.Local.withSession(ctx, func(s *Server) (err error) {
		if err := s.Exec(ctx, compare.Settings); err != nil {
			return err
		}

		lost, err = digest.Check(ctx, s.Session, scope)
		return err
	})

	return lost, err
}
