package compare

import (
	"context"
	"fmt"
	"maps"
	"slices"
)

// A Manifest describes the data of a server at one moment, so that a copy can be checked later.
type Manifest struct {
	Scope
	catalog catalog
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

	for _, read := range m.readers() {
		part, err := read(ctx, s)
		if err != nil {
			return fmt.Errorf("read the definitions: %w", err)
		}
		maps.Copy(m.catalog, part)
	}

	return nil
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

// Check returns how the data of s differs from the manifest. It calls progress before each table.
func (m *Manifest) Check(ctx context.Context, s Session, progress func(done, total int64)) ([]Finding, error) {
	copied := Manifest{Scope: m.Scope}
	if err := copied.ReadDefinitions(ctx, s); err != nil {
		return nil, err
	}

	var rows []Finding
	for i, o := range sorted(m.listed) {
		progress(int64(i), int64(len(m.listed)))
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
