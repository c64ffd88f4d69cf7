package clone

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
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

	var names, reads, aliases []string
	for i, c := range columns {
		alias := fmt.Sprint("c", i)
		aliases = append(aliases, alias)
		names = append(names, c.name)
		reads = append(reads, c.read+" "+alias)
	}

	query := "SELECT " + strings.Join(reads, ",") + " FROM " + tableName(table)
	if table["type"] == "SYSTEM VERSIONED" {
		query += " FOR SYSTEM_TIME ALL"
	}

	out := inserter{w: w, table: tableName(table), columns: strings.Join(names, ",")}
	addRow := func(r sqlconn.Row) {
		out.beginRow()

		for i, c := range columns {
			value, present := r[aliases[i]]

			emptyGeometry := c.geometry && present && value == ""
			if exact && emptyGeometry {
				out.err = fmt.Errorf("%s has an empty geometry, which no server can load: set a value where its LENGTH is 0", c.name)
			}

			out.addValue(c, value, present)
		}

		out.endRow()
	}

	if err := s.Each(ctx, addRow, query); err != nil {
		return err
	}

	out.flush()
	return out.err
}

// An inserter collects rows into INSERT statements of about insertSize bytes. After an error, it writes nothing more.
type inserter struct {
	w              io.Writer
	table, columns string // quoted
	values         []byte // each value and each row is followed by a comma
	err            error
}

func (in *inserter) beginRow() {
	in.values = append(in.values, '(')
}

func (in *inserter) addValue(c column, value string, present bool) {
	in.values = append(c.appendValue(in.values, value, present), ',')
}

func (in *inserter) endRow() {
	in.values = append(in.withoutLastComma(), "),"...)
	if len(in.values) > insertSize {
		in.flush()
	}
}

func (in *inserter) flush() {
	if len(in.values) > 0 && in.err == nil {
		_, in.err = fmt.Fprintf(in.w, "INSERT INTO %s (%s) VALUES %s;\n", in.table, in.columns, in.withoutLastComma())
	}
	in.values = in.values[:0]
}

func (in *inserter) withoutLastComma() []byte {
	return in.values[:len(in.values)-1]
}
