package clone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/tabledef"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// dumpTables runs a dump of definitions, and repairs it. The dump's own sql_mode would refuse a
// default such as 31 February.
func (s *Server) dumpTables(ctx context.Context, w io.Writer, dump func(io.Writer) error) error {
	var text strings.Builder
	if err := dump(&text); err != nil {
		return err
	}

	const mode = "SQL_MODE='NO_AUTO_VALUE_ON_ZERO"
	repaired := strings.Replace(tabledef.Fillable(text.String()), mode, mode+",ALLOW_INVALID_DATES", 1)
	if _, err := io.WriteString(w, repaired); err != nil {
		return err
	}

	return s.redefine(ctx, w)
}

// redefine writes SQL that replaces the empty tables whose definitions a dump program gets wrong.
func (s *Server) redefine(ctx context.Context, w io.Writer) error {
	return s.withSession(ctx, func(s *Server) error {
		columns := map[string][]sqlconn.Row{}
		err := s.Exec(ctx, compare.Settings+"; SET default_tmp_storage_engine=InnoDB /*!80013 , sql_require_primary_key=0 */")
		if err != nil {
			return err
		}

		err = s.Each(ctx, func(r sqlconn.Row) {
			name := sqlconn.QuoteName(r["db"], r["tbl"])
			columns[name] = append(columns[name], r)
		}, tabledef.Columns+` WHERE (data_type='float' AND column_default RLIKE '[1-9]' OR INSTR(column_type, '?') OR INSTR(column_default, '?'))
			AND table_schema `+session.UserSchemas)

		for name, list := range columns {
			if err := s.redefineTable(ctx, w, name, list); err != nil {
				return fmt.Errorf("read the definition of %q: %w", name, err)
			}
		}

		return err
	})
}

// redefineTable writes SQL that creates a table again, with the exact definitions of the given columns.
func (s *Server) redefineTable(ctx context.Context, w io.Writer, name string, columns []sqlconn.Row) error {
	shown, err := s.One(ctx, "SHOW CREATE TABLE "+name)
	create := tabledef.Fillable(shown["Create Table"])
	if create == "" { // a view
		return err
	}

	t := tabledef.Table{
		Database: columns[0]["db"],
		Name:     columns[0]["tbl"],
		Query:    func(ctx context.Context, query string) ([]sqlconn.Row, error) { return s.Query(ctx, query) },
	}
	for _, column := range columns {
		if create, err = t.Correct(ctx, column, create); err != nil {
			return err
		}
	}

	_, err = fmt.Fprintf(w, "%sUSE %s;\nDROP TABLE %s;\n%s;\n",
		s.dialect().rowsPreamble(), sqlconn.QuoteName(t.Database), name, create)
	return err
}

// writeDefiners writes SQL that creates the definers of nested views, as locked accounts. A view can be built
// on an inner view only if the inner view's definer exists, and may read the databases that it names. The
// dump's own accounts come into force too late for that, and then replace these accounts.
func (s *Server) writeDefiners(ctx context.Context, w io.Writer, login string) error {
	databases, databasesErr := s.Databases(ctx)

	var views []sqlconn.Row
	viewsErr := s.Each(ctx, func(r sqlconn.Row) { views = append(views, r) },
		"SELECT table_schema db, table_name name, definer definer, view_definition body FROM information_schema.views WHERE table_schema "+session.UserSchemas)

	var text strings.Builder
	for _, view := range views {
		definer := view["definer"]
		at := strings.LastIndexByte(definer, '@')
		user := definer[:max(at, 0)]
		host := definer[at+1:]

		isRole := host == ""
		if isRole || definer == "root@localhost" {
			continue
		}

		usesView := func(outer sqlconn.Row) bool { return strings.Contains(outer["body"], tableName(view)) }
		if !slices.ContainsFunc(views, usesView) {
			continue
		}

		account := sqlconn.QuoteName(user) + "@" + sqlconn.QuoteName(host)
		fmt.Fprintf(&text, "CREATE USER IF NOT EXISTS %s %s ACCOUNT LOCK;\n", account, login)

		for _, name := range databases {
			quoted := sqlconn.QuoteName(name)
			if name == view["db"] || strings.Contains(view["body"], quoted+".") {
				fmt.Fprintf(&text, "GRANT SELECT, EXECUTE, SHOW VIEW ON %s.* TO %s;\n", quoted, account)
			}
		}
	}

	_, err := io.WriteString(w, text.String())
	return errors.Join(databasesErr, viewsErr, err)
}
