package clone

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A clone copies rows by itself, because mariadb-dump and mysqldump round FLOAT values to six digits.

// insertSize limits the multi-row INSERT statements of an SQL dump: a statement ends once its
// values exceed this many bytes.
const insertSize = 512 << 10

// tables returns the user tables in two lists: those that a consistent snapshot covers (InnoDB
// tables and sequences), and all others. It skips engines that keep their rows in other tables,
// such as FEDERATED.
func (s *Server) tables(ctx context.Context) (covered, others []sqlconn.Row, err error) {
	err = s.Each(ctx, func(r sqlconn.Row) {
		if r["engine"] == "InnoDB" || r["type"] == "SEQUENCE" {
			covered = append(covered, r)
		} else {
			others = append(others, r)
		}
	}, `SELECT table_schema db, table_name name, table_type type, engine engine FROM information_schema.tables
		WHERE `+compare.HasRows+` AND table_schema `+session.UserSchemas+`
		ORDER BY BINARY table_schema, BINARY table_name`)

	return covered, others, err
}

func tableName(table sqlconn.Row) string { return sqlconn.QuoteName(table["db"], table["name"]) }

// writeRows writes the rows of tables as SQL, and adds their checksums to the image.
func (s *Server) writeRows(ctx context.Context, w io.Writer, tables []sqlconn.Row, image *Image) error {
	if _, err := io.WriteString(w, s.dialect().rowsPreamble()); err != nil {
		return err
	}

	for _, t := range tables {
		exact := image.exact && !image.manifest.Skip(compare.Object{Database: t["db"], Name: t["name"]})
		err := image.manifest.ReadRows(ctx, s, t["db"], t["name"], func() error { return s.writeInZone(ctx, w, t, exact) })
		if err != nil {
			return fmt.Errorf("copy the table %q: %w", t["db"]+"."+t["name"], err)
		}
	}

	return nil
}

// writeTable writes the rows of a table as INSERT statements. With exact, it refuses rows that no server could load.
func (s *Server) writeTable(ctx context.Context, w io.Writer, table sqlconn.Row, exact bool) error {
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
