package compare

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Manifest describes the data of a server at one moment, so that a copy can be checked later.
type Manifest struct {
	Scope
	catalog catalog
	objects catalog // what ReadObjects has found
	drops   uint64  // the result of countDrops at that time
	listed  map[Object]table
	sums    map[Object][]setSum
}

type setSum struct {
	rowSet
	checksum
}

// ReadDefinitions begins the manifest with all but the rows.
func (m *Manifest) ReadDefinitions(ctx context.Context, s Session) (err error) {
	m.catalog = catalog{}
	m.sums = map[Object][]setSum{}

	if m.listed, err = m.tables(ctx, s); err != nil {
		return err
	}

	for o := range m.listed {
		part, err := o.definition(ctx, s)
		if err != nil {
			return fmt.Errorf("read the definition of the %s: %w", o, err)
		}
		maps.Copy(m.catalog, part)
	}

	return readAll(ctx, s, m.catalog, m.readers()...)
}

// ReadObjects begins the manifest of a server whose tables change, with the events, the routines and the accounts.
// ReadSchema and ReadTable add the rest.
func (m *Manifest) ReadObjects(ctx context.Context, s Session) (err error) {
	*m = Manifest{Scope: m.Scope, objects: catalog{}, listed: map[Object]table{}, sums: map[Object][]setSum{}}
	if m.drops, err = countDrops(ctx, s); err != nil {
		return err
	}

	err = readAll(ctx, s, m.objects, m.objectReaders()...)
	m.catalog = maps.Clone(m.objects)
	return err
}

// countDrops returns how many statements have removed an event, a routine, an account or a privilege.
func countDrops(ctx context.Context, s Session) (count uint64, err error) {
	rows, err := s.Query(ctx, `SHOW GLOBAL STATUS WHERE Variable_name
		RLIKE '^Com_(drop_(event|function|package|procedure|role|user)|rename_user|revoke)'`)
	for _, r := range rows {
		count += r.Uint("Value")
	}
	return count, err
}

// ErrChanged follows the name of an object in the error of CheckObjects.
var ErrChanged = errors.New("was changed meanwhile")

// CheckObjects returns an error that wraps ErrChanged unless the objects have stayed as ReadObjects has found them.
func (m *Manifest) CheckObjects(ctx context.Context, s Session) error {
	current := catalog{}
	if err := readAll(ctx, s, current, m.objectReaders()...); err != nil {
		return err
	}
	if changed := sorted(mismatches(m.objects, current)); len(changed) > 0 {
		return fmt.Errorf("the %s %w", changed[0], ErrChanged)
	}

	// An object may have come and gone. The copy would lack it, and the DROP would then stop replication.
	drops, err := countDrops(ctx, s)
	if err == nil && drops != m.drops {
		return fmt.Errorf("a routine, an event or an account %w", ErrChanged)
	}

	return err
}

// ReadSchema adds the databases and the views.
func (m *Manifest) ReadSchema(ctx context.Context, s Session) error {
	return readAll(ctx, s, m.catalog, m.schemaReaders()...)
}

// ReadTable adds the definition and the triggers of a table, which is given by its TableColumns.
func (m *Manifest) ReadTable(ctx context.Context, s Session, columns sqlconn.Row) error {
	t := tableOf(columns)
	triggers := m.triggers("event_object_schema=" + sqlconn.QuoteString(t.Database) +
		" AND event_object_table=" + sqlconn.QuoteString(t.Name))
	if m.Skip(t.Object) {
		return readAll(ctx, s, m.catalog, triggers)
	}

	m.listed[t.Object] = t
	return readAll(ctx, s, m.catalog, triggers, t.definition)
}

// ReadRows adds the checksums of a table, and calls dump. s must have a snapshot or a lock of the
// table. No snapshot covers a sequence, so its value is left out if it advances meanwhile.
func (m *Manifest) ReadRows(ctx context.Context, s Session, database, name string, dump func() error) error {
	t := m.listed[Object{KindTable, database, name}]
	sets, err := t.rowSets(ctx, s)
	if err != nil {
		return err
	}

	for _, rs := range sets {
		sum, err := rs.total(ctx, s)
		if err != nil {
			return err
		}
		m.sums[t.Object] = append(m.sums[t.Object], setSum{rs, sum})
	}

	if err := dump(); err != nil || t.kind != "SEQUENCE" {
		return err
	}

	moved, err := m.checkRows(ctx, s, t.Object)
	if moved != nil {
		m.sums[t.Object] = nil
	}

	return err
}

func (rs *rowSet) total(ctx context.Context, s Session) (checksum, error) {
	return readChecksum(ctx, s, "SELECT "+rs.checksumColumns()+rs.from())
}

// Check returns how the data of s differs from the manifest. It calls progress before each table, in rows.
func (m *Manifest) Check(ctx context.Context, s Session, progress func(done, total int64)) ([]Finding, error) {
	copied := Manifest{Scope: m.Scope}
	if err := copied.ReadDefinitions(ctx, s); err != nil {
		return nil, err
	}

	var done, total int64
	for o := range m.listed {
		total += m.countRows(o)
	}

	var rows []Finding
	for _, o := range sorted(m.listed) {
		progress(done, total)
		done += m.countRows(o)

		if m.catalog[o] != copied.catalog[o] {
			continue
		}

		found, err := m.checkRows(ctx, s, o)
		if err != nil {
			return nil, fmt.Errorf("read the %s: %w", o, err)
		}

		rows = append(rows, found...)
	}

	return slices.Concat(rows, explain(mismatches(m.catalog, copied.catalog))), nil
}

func (m *Manifest) countRows(o Object) (rows int64) {
	for _, sum := range m.sums[o] {
		rows += sum.count()
	}
	return rows
}

func (m *Manifest) checkRows(ctx context.Context, s Session, o Object) ([]Finding, error) {
	sums, read := m.sums[o]
	if !read && m.listed[o].hasRows {
		return []Finding{{Object: o, Text: "was created during the copy"}}, nil
	}

	for _, want := range sums {
		got, err := want.total(ctx, s)
		if err != nil {
			return nil, err
		}
		if got != want.checksum {
			return []Finding{{Object: o, Text: want.explain(pair[checksum]{want.checksum, got})}}, nil
		}
	}

	return nil, nil
}
