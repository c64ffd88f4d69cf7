package clone

import (
	"bytes"
	"cmp"
	"context"
	"fmt"
	"io"
	"time"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
)

// An attempt writes a dump from one snapshot.
type attempt struct {
	*snapshot
	cloner *Cloner
	order  *order
	image  *Image

	databases map[string]database
	last      bytes.Buffer // the SQL that follows the tables: loading the rows would fire a trigger
}

// tryDump writes all data of s to w as SQL, and describes it in the image. The error may be a *giveway.ConflictError.
func (c *Cloner) tryDump(ctx context.Context, s *Server, o *order, image *Image, w *spoolWriter) error {
	c.Meter.Begin("copying "+s.ServerName, 0, "rows")
	s.rowMeter = c.Meter

	watcher, err := s.Connect(ctx)
	if err != nil {
		return err
	}
	defer watcher.Close()

	a := attempt{snapshot: &snapshot{source: s, sessions: map[*Server]uint64{}}, cloner: c, order: o, image: image}
	defer a.close()

	writing, cancel := context.WithCancel(ctx)
	defer cancel()

	guard := watcher.Guard()
	return guard.Run(ctx, giveway.Job{
		Do:    func() error { return a.write(writing, w) },
		Locks: a.locks,
		Stop: func() {
			cancel()
			a.kill(ctx, guard)
		},
	})
}

// write writes the databases, the accounts and routines, the tables with their rows, and then all other objects.
func (a *attempt) write(ctx context.Context, w *spoolWriter) error {
	catalog, err := a.survey(ctx)
	if err != nil {
		return err
	}

	// The tables that the site may be waiting for are read first. They go to a spool, because their rows may need the
	// time zones that come with the accounts.
	early, err := newSpool(a.cloner.Folder)
	if err != nil {
		return err
	}
	defer early.close()

	if err := early.fill(func(w *spoolWriter) error { return a.writeEarlyTables(ctx, catalog, w) }); err != nil {
		return err
	}
	if a.image.Position, err = a.position(ctx); err != nil {
		return err
	}

	if err := a.writeObjects(ctx, catalog, w); err != nil {
		return err
	}
	if err := early.copyTo(w); err != nil {
		return err
	}
	if err := a.writeTables(ctx, w, stageLarge); err != nil {
		return err
	}

	if err := a.beginPart(w, phaseLast); err != nil {
		return err
	}

	_, err = a.last.WriteTo(w)
	return err
}

// survey reads what it can before the snapshot begins. It returns its session, which has no locks.
func (a *attempt) survey(ctx context.Context) (*Server, error) {
	s, err := a.connect(ctx)
	if err != nil {
		return nil, err
	}
	if err := s.Exec(ctx, "SET lock_wait_timeout=30"); err != nil {
		return nil, err
	}

	if err := a.order.survey(ctx, s); err != nil {
		return nil, fmt.Errorf("%s: list its tables: %w", s.ServerName, err)
	}
	a.cloner.Meter.Set(0, a.order.rows)

	return s, a.image.manifest.ReadObjects(ctx, s)
}

// writeEarlyTables begins the snapshot, and writes all tables but the large ones.
func (a *attempt) writeEarlyTables(ctx context.Context, catalog *Server, w *spoolWriter) error {
	if err := a.begin(ctx, a.order); err != nil {
		return err
	}

	a.image.lacksXA = a.lacksXA
	if a.lacksXA && a.image.exact {
		return fmt.Errorf("%s %w", a.source.ServerName, errPrepared)
	}

	if err := a.readSchema(ctx, catalog); err != nil {
		return err
	}
	if err := a.writeTables(ctx, w, stageFrozen); err != nil {
		return err
	}
	if err := a.thaw(ctx); err != nil {
		return err
	}

	return a.writeTables(ctx, w, stageSlowWanted)
}

// readSchema reads the databases, and keeps the views for the end. Only the freeze makes both match the position.
func (a *attempt) readSchema(ctx context.Context, catalog *Server) (err error) {
	if a.databases, err = catalog.readDatabases(ctx); err != nil {
		return err
	}
	if err := a.image.manifest.ReadSchema(ctx, catalog); err != nil {
		return err
	}

	// A view may have lost its table since Check.
	if a.image.exact {
		if err := catalog.checkViews(ctx); err != nil {
			return err
		}
	}

	return a.writeViews(ctx, catalog, &a.last)
}

// writeObjects writes what must precede the tables, and keeps the events for the end.
//
// No snapshot covers these objects. They are right if they are still as they were before the snapshot began.
func (a *attempt) writeObjects(ctx context.Context, catalog *Server, w io.Writer) error {
	if err := a.writeDatabases(w); err != nil {
		return err
	}

	err := catalog.dialect().writeObjects(ctx, a, catalog, w)

	// A change explains other errors, such as that of a routine that was dropped.
	return cmp.Or(a.image.manifest.CheckObjects(ctx, catalog), err)
}

// writeTables writes the remaining tables up to the end of a stage.
func (a *attempt) writeTables(ctx context.Context, w *spoolWriter, last stage) error {
	if _, err := io.WriteString(w, a.source.dialect().rowsPreamble()); err != nil {
		return err
	}

	return a.each(ctx, last, func(t table) error {
		start := time.Now()
		err := a.writeTable(ctx, w, t)

		// A copy that was cut short does not show that its table is quick.
		if slow := time.Since(start) > giveway.MaxWait/2; slow || err == nil {
			a.order.slow[nameOf(t.Row)] = slow
		}

		return err
	})
}

// writeTable writes a table's definition and rows, and keeps its triggers for the end. It adds all to the manifest.
func (a *attempt) writeTable(ctx context.Context, w *spoolWriter, t table) error {
	s := t.holder
	manifest := &a.image.manifest
	name := nameOf(t.Row)

	if err := manifest.ReadTable(ctx, s, t.Row); err != nil {
		return err
	}
	if err := s.writeDefinition(ctx, w, t.Row); err != nil {
		return err
	}
	if err := a.writeTriggers(ctx, s, &a.last, name); err != nil {
		return err
	}
	if !hasRows(t.Row) {
		return nil
	}

	exact := a.image.exact && !manifest.Skip(compare.Object{Database: name.Database, Name: name.Name})
	return manifest.ReadRows(ctx, s, name.Database, name.Name, func() error { return a.writeContent(ctx, w, t, exact) })
}

// writeContent writes a table's rows. The rows of a large table get a part of their own.
func (a *attempt) writeContent(ctx context.Context, w *spoolWriter, t table, exact bool) error {
	if t.stage != stageLarge {
		return t.holder.writeInZone(ctx, w, t.Row, exact)
	}

	if err := a.beginPart(w, phaseRows); err != nil {
		return err
	}
	if err := t.holder.writeInZone(ctx, w, t.Row, exact); err != nil {
		return err
	}

	return a.beginPart(w, phaseFirst)
}

func (a *attempt) beginPart(w *spoolWriter, p phase) error {
	return w.beginPart(p, a.source.dialect().rowsPreamble())
}
