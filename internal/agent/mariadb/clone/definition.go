package clone

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/tabledef"
	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// scratchSettings let a session create the temporary table that tabledef needs.
const scratchSettings = "default_tmp_storage_engine=InnoDB /*!80013 , sql_require_primary_key=0 */"

// writeDefinition writes the SQL that creates an empty table or a sequence.
func (s *Server) writeDefinition(ctx context.Context, w io.Writer, table sqlconn.Row) error {
	kind := "TABLE"
	if isSequence(table) {
		kind = "SEQUENCE"
	}

	shown, err := s.One(ctx, "SHOW CREATE "+kind+" "+tableName(table))
	if err != nil {
		return err
	}

	create, err := s.correct(ctx, table, tabledef.Fillable(shown["Create Table"]))
	if err != nil {
		return fmt.Errorf("read its definition: %w", err)
	}

	_, err = fmt.Fprintf(w, "USE %s;\nDROP %s IF EXISTS %s;\n%s;\n",
		sqlconn.QuoteName(table["db"]), kind, sqlconn.QuoteName(table["name"]), create)
	return err
}

// correct repairs the columns that SHOW CREATE TABLE gets wrong.
func (s *Server) correct(ctx context.Context, table sqlconn.Row, create string) (string, error) {
	columns, err := s.Query(ctx, tabledef.Columns+` WHERE table_schema=? AND table_name=?
		AND (data_type='float' AND column_default RLIKE '[1-9]' OR INSTR(column_type, ?) OR INSTR(column_default, ?))`,
		table["db"], table["name"], "?", "?")
	if err != nil {
		return "", err
	}

	t := tabledef.Table{
		Database: table["db"],
		Name:     table["name"],
		Query:    func(ctx context.Context, query string) ([]sqlconn.Row, error) { return s.Query(ctx, query) },

		NoTemporary: s.Version.Flavor != flavor.MySQL,
	}
	for _, column := range columns {
		if create, err = t.Correct(ctx, column, create); err != nil {
			return "", err
		}
	}

	return create, nil
}

// writeDefiners writes SQL that creates the definers of nested views, as locked accounts. A view can be built
// on an inner view only if the inner view's definer exists, and may read the databases that it names. The
// dump's own accounts come into force too late for that, and then replace these accounts.
func (s *Server) writeDefiners(ctx context.Context, w io.Writer, login string) error {
	databases, databasesErr := s.Databases(ctx)
	views, viewsErr := s.views(ctx)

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
