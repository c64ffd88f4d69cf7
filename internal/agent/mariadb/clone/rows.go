package clone

import (
	"bytes"
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/progress"
)

// A clone copies rows by itself, because mariadb-dump and mysqldump round FLOAT values to six digits.

// insertSize limits the multi-row INSERT statements of an SQL dump: a statement ends once its
// values exceed this many bytes.
const insertSize = 512 << 10

// writeRows writes the rows of a table as INSERT statements. With exact, it refuses rows that no server could load.
func (s *Server) writeRows(ctx context.Context, w io.Writer, table sqlconn.Row, exact bool) error {
	columns, err := s.columns(ctx, table, exact)
	if err != nil {
		return err
	}

	var names, reads []string
	for _, c := range columns {
		names = append(names, c.name)
		reads = append(reads, c.read)
	}

	// A table may have only generated columns.
	query := "SELECT " + cmp.Or(strings.Join(reads, ","), "NULL") + " FROM " + tableName(table)
	if table["type"] == "SYSTEM VERSIONED" {
		query += " FOR SYSTEM_TIME ALL"
	}

	out := inserter{
		w:       w,
		meter:   s.rowMeter,
		head:    "INSERT INTO " + tableName(table) + " (" + strings.Join(names, ",") + ") VALUES ",
		columns: columns,
		exact:   exact,
	}
	if err := s.EachRaw(ctx, query, out.addRow); err != nil {
		return err
	}

	return out.flush()
}

// An inserter collects rows into INSERT statements of about insertSize bytes.
type inserter struct {
	w       io.Writer
	meter   *progress.Meter
	head    string // of each statement
	columns []column
	exact   bool

	statement []byte // each value and each row is followed by a comma
	rows      int64  // in that statement
}

func (in *inserter) addRow(_ []string, values []sql.RawBytes) error {
	if in.rows == 0 {
		in.statement = append(in.statement[:0], in.head...)
	}
	in.rows++

	in.statement = append(in.statement, '(')
	for i, value := range values[:len(in.columns)] {
		c := &in.columns[i]
		if emptyGeometry := c.geometry && value != nil && len(value) == 0; emptyGeometry && in.exact {
			return fmt.Errorf("%s has an empty geometry, which no server can load: set a value where its LENGTH is 0", c.name)
		}
		in.statement = append(c.appendValue(in.statement, value), ',')
	}
	in.statement = append(in.withoutLastComma(), "),"...)

	if len(in.statement) > insertSize {
		return in.flush()
	}
	return nil
}

func (in *inserter) flush() error {
	if in.rows == 0 {
		return nil
	}

	in.meter.Add(in.rows)
	in.rows = 0

	_, err := in.w.Write(append(in.withoutLastComma(), ";\n"...))
	return err
}

func (in *inserter) withoutLastComma() []byte {
	return bytes.TrimSuffix(in.statement, []byte{','})
}
