package clone

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/giveway"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A clone prints all definitions by itself, because mariadb-dump and mysqldump fail if any table is dropped while they run.

type database struct{ create, collation string }

// readDatabases returns the site's databases by name.
func (s *Server) readDatabases(ctx context.Context) (map[string]database, error) {
	rows, err := s.Query(ctx,
		"SELECT schema_name name, default_collation_name sorting FROM information_schema.schemata WHERE schema_name "+session.UserSchemas)
	if err != nil {
		return nil, err
	}

	all := map[string]database{}
	for _, r := range rows {
		shown, err := s.One(ctx, "SHOW CREATE DATABASE IF NOT EXISTS "+sqlconn.QuoteName(r["name"]))
		if err != nil {
			return nil, fmt.Errorf("copy the database %q: %w", r["name"], err)
		}
		all[r["name"]] = database{shown["Create Database"], r["sorting"]}
	}

	return all, nil
}

func (a *attempt) writeDatabases(w io.Writer) error {
	var text strings.Builder
	text.WriteString(a.source.dialect().rowsPreamble())
	for _, name := range slices.Sorted(maps.Keys(a.databases)) {
		fmt.Fprintf(&text, "%s;\n", a.databases[name].create)
	}

	_, err := io.WriteString(w, text.String())
	return err
}

func (a *attempt) writeTriggers(ctx context.Context, s *Server, w io.Writer, t giveway.Table) error {
	return a.writeListed(ctx, s, w, `SELECT 'TRIGGER' kind, trigger_schema db, trigger_name name FROM information_schema.triggers
		WHERE event_object_schema=? AND event_object_table=? ORDER BY action_order`, t.Database, t.Name)
}

// writeListed writes the objects that a query lists as kind, db and name.
func (a *attempt) writeListed(ctx context.Context, s *Server, w io.Writer, query string, args ...any) error {
	objects, err := s.Query(ctx, query, args...)
	if err != nil {
		return err
	}
	return a.writeEach(ctx, s, w, objects)
}

// views lists the site's views. In a body, each table has the name of its database.
func (s *Server) views(ctx context.Context) ([]sqlconn.Row, error) {
	return s.Query(ctx, `SELECT 'VIEW' kind, table_schema db, table_name name, definer definer, view_definition body
		FROM information_schema.views WHERE table_schema `+session.UserSchemas)
}

func (a *attempt) writeViews(ctx context.Context, s *Server, w io.Writer) error {
	views, err := s.views(ctx)
	if err != nil {
		return err
	}
	return a.writeEach(ctx, s, w, innerFirst(views))
}

// innerFirst puts each view after the views that it reads.
func innerFirst(views []sqlconn.Row) (sorted []sqlconn.Row) {
	names := make([]string, len(views))
	for i, view := range views {
		names[i] = tableName(view)
	}

	seen := make([]bool, len(views))
	var place func(int)
	place = func(outer int) {
		if seen[outer] {
			return
		}
		seen[outer] = true

		body := withoutStrings(views[outer]["body"])
		for inner, name := range names {
			if !seen[inner] && readsTable(body, name) {
				place(inner)
			}
		}

		sorted = append(sorted, views[outer])
	}

	for i := range views {
		place(i)
	}

	return sorted
}

// nameOrString matches a quoted name, which is its group, or a string.
var nameOrString = lazy.Compile("(`[^`]*`)|" + `(?s)'(?:[^'\\]|\\.)*'`)

func withoutStrings(body string) string { return nameOrString.ReplaceAllString(body, "$1") }

// readsTable reports whether a view's body has a quoted name as a whole, and not as a part of a column's name.
func readsTable(body, name string) bool {
	parts := strings.Split(body, name)
	for i, after := range parts[1:] {
		continues := strings.HasPrefix(after, ".") || strings.HasPrefix(after, "`")
		if !continues && !strings.HasSuffix(parts[i], ".") {
			return true
		}
	}

	return false
}

// writeEach writes the SQL that creates views, triggers, routines or events.
func (a *attempt) writeEach(ctx context.Context, s *Server, w io.Writer, objects []sqlconn.Row) error {
	const errNoEvent = 1539

	for _, o := range objects {
		shown, err := s.One(ctx, "SHOW CREATE "+o["kind"]+" "+tableName(o))
		if sqlconn.IsError(err, errNoEvent) { // It has run, and has dropped itself.
			continue
		}

		if err == nil {
			_, err = io.WriteString(w, createObject(o, shown, a.databases[o["db"]], s.dialect().rowsPreamble()))
		}
		if err != nil {
			return fmt.Errorf("copy the %s %q: %w", strings.ToLower(o["kind"]), nameOf(o), err)
		}
	}

	return nil
}

// overlappingCharsets have characters that end with the byte of a backslash or a backtick. The client program must know
// such a character set to find the end of a string.
var overlappingCharsets = []string{"big5", "cp932", "gb18030", "gbk", "sjis"}

// createObject returns the SQL that creates an object with the settings that it was first created with. shown is the
// result of SHOW CREATE, and reset is the SQL that restores the settings of the dump.
func createObject(o, shown sqlconn.Row, in database, reset string) string {
	var settings []string
	for _, name := range []string{"character_set_client", "collation_connection", "sql_mode", "time_zone"} {
		if value, has := shown[name]; has {
			settings = append(settings, name+"="+sqlconn.QuoteString(value))
		}
	}

	// MySQL keeps the semicolon of a body that a client has sent among other statements. A body may end with a comment,
	// so the delimiter gets a line of its own.
	create := cmp.Or(shown["SQL Original Statement"], shown["Create View"], shown["Create Event"],
		shown["Create Function"], shown["Create Procedure"])
	text := fmt.Sprintf("SET %s;\nDELIMITER ;;\n%s\n;;\nDELIMITER ;\n", strings.Join(settings, ", "), strings.TrimRight(create, "; \t\r\n"))

	if charset := shown["character_set_client"]; slices.Contains(overlappingCharsets, charset) {
		text = `/*!\C ` + charset + " */;\n" + text + `/*!\C utf8mb4 */;` + "\n"
	}
	text += reset

	// The object's variables have the collation that its database had at that time.
	db := sqlconn.QuoteName(o["db"])
	if first := shown["Database Collation"]; first != "" && first != in.collation {
		alter := "ALTER DATABASE " + db + " COLLATE "
		text = alter + sqlconn.QuoteName(first) + ";\n" + text + alter + sqlconn.QuoteName(in.collation) + ";\n"
	}

	return fmt.Sprintf("USE %s;\nDROP %s IF EXISTS %s;\n%s", db, o["kind"], sqlconn.QuoteName(o["name"]), text)
}
