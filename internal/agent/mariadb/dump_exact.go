package mariadb

import (
	"context"
	"fmt"
	"io"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/tabledef"
)

// redefine writes SQL that replaces the empty tables whose definitions a dump program gets wrong.
func (c *Cluster) redefine(ctx context.Context, s *server, w io.Writer) error {
	return c.aside(ctx, s, func(s *server) error {
		columns := map[string][]row{}
		err := s.exec(ctx, compare.Settings+"; SET default_tmp_storage_engine=InnoDB /*!80013 , sql_require_primary_key=0 */")
		if err != nil {
			return err
		}
		err = s.each(ctx, func(r row) {
			name := tableName(row{"db": r["db"], "name": r["tbl"]})
			columns[name] = append(columns[name], r)
		}, tabledef.Columns+` WHERE (data_type='float' AND column_default RLIKE '[1-9]' OR INSTR(column_type, '?') OR INSTR(column_default, '?'))
			AND table_schema `+userSchemas)
		for name, list := range columns {
			if err := s.redefineTable(ctx, w, name, list); err != nil {
				return fmt.Errorf("read the definition of %q: %w", name, err)
			}
		}
		return err
	})
}

func (s *server) redefineTable(ctx context.Context, w io.Writer, name string, columns []row) error {
	shown, err := s.one(ctx, "SHOW CREATE TABLE "+name)
	create := shown["Create Table"]
	if create == "" { // a view
		return err
	}
	t := tabledef.Table{Database: columns[0]["db"], Name: columns[0]["tbl"], Query: func(ctx context.Context, query string) ([]compare.Row, error) {
		return comparer{s.session}.Query(ctx, query)
	}}
	for _, column := range columns {
		if create, err = t.Correct(ctx, column, create); err != nil {
			return err
		}
	}
	_, err = fmt.Fprintf(w, "%sUSE %s;\nDROP TABLE %s;\n%s;\n", s.dialect.rowsPreamble(), quoteName(t.Database), name, create)
	return err
}
