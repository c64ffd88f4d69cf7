package agentx

import "slices"

// A Row holds values by column number. It may have gaps.
type Row []Value

// A Table is a list of rows. A value's name is the table's OID, then its column, then its row's index.
type Table struct {
	oid  OID
	rows []indexed
}

type indexed struct {
	index OID
	row   func() Row
}

// NewTable returns an empty table. oid is the OID of the table's entry, such as ifEntry.
func NewTable(oid OID) *Table { return &Table{oid: oid} }

// Scalars returns the objects below oid as a table, whose one row has the index 0.
func Scalars(oid OID, values Row) *Table {
	t := NewTable(oid)
	t.Add(OID{0}, func() Row { return values })
	return t
}

// Add adds a row, unless the table has one with that index. Each request that needs the row calls
// the function, so a large table takes little memory. All rows must have the same length. Adding
// rows in ascending order is fastest.
func (t *Table) Add(index OID, row func() Row) {
	if i, found := t.search(index); !found {
		t.rows = slices.Insert(t.rows, i, indexed{index, row})
	}
}

func (t *Table) search(index OID) (int, bool) {
	return slices.BinarySearchFunc(t.rows, index, func(r indexed, index OID) int {
		return slices.Compare(r.index, index)
	})
}

// next returns the table's first variable after start, or start itself if include is set and it exists.
func (t *Table) next(start OID, include bool) (Variable, bool) {
	if len(t.rows) == 0 || t.oid.precedes(start) {
		return Variable{}, false
	}

	column := uint64(0)
	first := 0
	if len(start) > len(t.oid) && start.hasPrefix(t.oid) {
		var found bool
		column = uint64(start[len(t.oid)])
		first, found = t.search(start[len(t.oid)+1:])
		if found && !include {
			first++
		}
	}

	for ; ; column, first = column+1, 0 {
		for _, r := range t.rows[first:] {
			row := r.row()
			if column >= uint64(len(row)) {
				return Variable{}, false
			}
			if row[column].Type != 0 {
				return Variable{slices.Concat(t.oid, OID{uint32(column)}, r.index), row[column]}, true
			}
		}
	}
}

// A Subtree is a part of the MIB that a subagent serves.
type Subtree struct {
	OID         OID
	Description string          // for the master's sysORTable
	Tables      func() []*Table // called for each variable that is asked for
}

// A MIB is a list of subtrees that don't overlap.
type MIB []Subtree

// Next returns the first variable after start and before end (RFC 2741, Section 7.2.3.2). With
// include, that may be start itself. An empty end means no limit.
func (m MIB) Next(start OID, include bool, end OID) (Variable, bool) {
	below := func(o OID) bool { return len(end) == 0 || slices.Compare(o, end) < 0 }
	var best Variable
	for _, s := range m {
		if s.OID.precedes(start) || !below(s.OID) {
			continue
		}

		for _, t := range s.Tables() {
			if !below(t.oid) {
				continue
			}

			if v, ok := t.next(start, include); ok && below(v.Name) {
				best = v
				end = v.Name
			}
		}
	}

	return best, best.Type != 0
}

// get returns the value of a variable, or the exception that says why there is none (RFC 2741, Section 7.2.3.1).
func (m MIB) get(name OID) Value {
	missing := Value{Type: noSuchObject}
	for _, s := range m {
		if !name.hasPrefix(s.OID) {
			continue
		}

		for _, t := range s.Tables() {
			if len(name) <= len(t.oid) || !name.hasPrefix(t.oid) {
				continue
			}

			missing.Type = noSuchInstance

			if i, found := t.search(name[len(t.oid)+1:]); found {
				row := t.rows[i].row()
				column := uint64(name[len(t.oid)])
				if column < uint64(len(row)) && row[column].Type != 0 {
					return row[column]
				}
			}
		}
	}

	return missing
}
