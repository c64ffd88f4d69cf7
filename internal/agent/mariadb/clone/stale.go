package clone

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/sys/sleep"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// A server keeps a view or a trigger whose column was dropped, but creates no such object.

// errStaleView precedes the name of such a view.
var errStaleView = errors.New("no server can load the view")

// checkObjects returns an error if s has such a view or trigger. It changes the settings of the session.
func (s *Server) checkObjects(ctx context.Context) error {
	// The checks may open a MEMORY table: see lockTables.
	if err := s.Exec(ctx, fmt.Sprintf("SET sql_log_bin=%t", s.Writable)); err != nil {
		return err
	}

	if err := awaitViews(ctx, func() error { return s.checkViews(ctx) }); err != nil {
		return err
	}
	return s.checkTriggers(ctx)
}

// awaitViews repeats a job that finds a stale view. The site may be between the DROP and the CREATE of the view's table.
func awaitViews(ctx context.Context, job func() error) error {
	const attempts = 10

	for attempt := 1; ; attempt++ {
		if err := job(); !errors.Is(err, errStaleView) || attempt == attempts {
			return err
		}

		// A fixed pause could keep step with the site's job.
		if err := sleep.For(ctx, rand.N(busyPause)); err != nil {
			return err
		}
	}
}

// checkViews returns an error if a view names something that does not exist.
func (s *Server) checkViews(ctx context.Context) error {
	const errNoFunction = 1305

	views, err := s.views(ctx)
	if err != nil {
		return err
	}

	for _, view := range views {
		_, err := s.One(ctx, "SHOW COLUMNS FROM "+tableName(view))
		if !sqlconn.IsServerError(err) {
			continue
		}

		// The definer may only lack a privilege, which stops no load. So the view's own query decides.
		err = s.Exec(ctx, "USE "+sqlconn.QuoteName(view["db"])+"; PREPARE body FROM "+sqlconn.QuoteString(view["body"]))
		if sqlconn.IsMissingTable(err) || sqlconn.IsError(err, sqlconn.CodeNoColumn, errNoFunction) {
			return fmt.Errorf("%w %q (%w): on %s, correct it or drop it", errStaleView, nameOf(view), err, s.ServerName)
		}
	}

	return ctx.Err()
}

// checkTriggers returns an error if a trigger names a column that its table lacks.
func (s *Server) checkTriggers(ctx context.Context) error {
	databases, err := s.Databases(ctx)
	if err != nil {
		return err
	}

	triggers, err := s.Query(ctx, `SELECT trigger_schema db, trigger_name name, event_object_table tbl
		FROM information_schema.triggers WHERE trigger_schema `+session.UserSchemas)
	if err != nil {
		return err
	}

	for _, trigger := range triggers {
		shown, err := s.One(ctx, "SHOW CREATE TRIGGER "+tableName(trigger))
		columns := rowColumns(shown["SQL Original Statement"], databases)
		if err != nil || len(columns) == 0 { // The dump reports an error that lasts.
			continue
		}

		_, err = s.One(ctx, "SELECT t."+strings.Join(columns, ", t.")+" FROM "+sqlconn.QuoteName(trigger["db"], trigger["tbl"])+" t LIMIT 0")
		if sqlconn.IsError(err, sqlconn.CodeNoColumn) {
			return fmt.Errorf("no server can load the trigger %q (%w): on %s, correct it or drop it", nameOf(trigger), err, s.ServerName)
		}
	}

	return ctx.Err()
}

const identifier = "(?:`(?:[^`]|``)+`|[\\w$[:^ascii:]]+)"

// sqlToken matches a string, a comment, or a name of up to two parts. The groups are those parts, and the start of a third.
var sqlToken = lazy.Compile(`(?s)'(?:[^'\\]|\\.)*'|"(?:[^"\\]|\\.)*"|/\*.*?\*/|(?:#|--\s)[^\n]*|@[\w$.]+|` +
	`(` + identifier + `)(?:\.(` + identifier + `)(\.)?)?`)

// rowColumns returns the columns that a trigger names after OLD or NEW, unless a database has that name too.
func rowColumns(trigger string, databases []string) (columns []string) {
	for _, token := range sqlToken.FindAllStringSubmatch(trigger, -1) {
		prefix := strings.Trim(token[1], "`")
		isRow := strings.EqualFold(prefix, "OLD") || strings.EqualFold(prefix, "NEW")
		hasTwoParts := token[2] != "" && token[3] == ""

		if isRow && hasTwoParts && !slices.Contains(databases, prefix) {
			columns = append(columns, token[2])
		}
	}

	return columns
}
