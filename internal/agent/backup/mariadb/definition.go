package mariadb

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/tabledef"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// definition returns the statement that creates t in the current database, without the leading
// CREATE. It removes each column default that uses a sequence, because the sequence may not exist
// until the restored tables replace the live tables. l.defaults gets the statements that set those
// defaults afterwards.
func (l *Load) definition(ctx context.Context, from *Conn, t Table) (string, error) {
	shown, err := from.showCreate(ctx, t)
	if err != nil {
		return "", err
	}

	columns, err := from.rows(ctx, tabledef.Columns+
		" WHERE table_schema="+sqlconn.QuoteString(t.Database)+" AND table_name="+sqlconn.QuoteString(t.Name))
	if err != nil {
		return "", err
	}

	exact := tabledef.Table{Database: t.Database, Name: t.Name, Query: from.rows}
	create := tabledef.Fillable(shown["create table"])
	for _, r := range columns {
		value := r["value"]
		if strings.Contains(value, "nextval(`") {
			// The definition may name the sequence with or without its database.
			local := strings.ReplaceAll(value, "nextval("+sqlconn.QuoteName(t.Database)+".", "nextval(")
			create = strings.Replace(create, " DEFAULT "+value, "", 1)
			create = strings.Replace(create, " DEFAULT "+local, "", 1)

			l.defaults = append(l.defaults, plain("ALTER TABLE %s ALTER %s SET DEFAULT %s",
				sqlconn.QuoteName(t.Name), sqlconn.QuoteName(r["name"]), local))
			continue
		}

		create, err = exact.Correct(ctx, r, create)
		if err != nil {
			return "", fmt.Errorf("read the definition of column %q: %w", r["name"], err)
		}
	}

	return strings.TrimPrefix(create, "CREATE "), nil
}

// create creates the table l.Tables[i]. A table that is too wide for the server's default row
// format gets DYNAMIC, which it must have had when it was made.
func (l *Load) create(ctx context.Context, c *Conn, i int) error {
	const (
		keyTooLong    = 1071
		rowTooLarge   = 1118
		indexTooLarge = 1709
	)

	err := c.exec(ctx, c.sql.lenient+"CREATE "+l.creates[i])
	if !sqlconn.IsError(err, keyTooLong, rowTooLarge, indexTooLarge) {
		return err
	}

	const engine = "\n) ENGINE=InnoDB"
	l.creates[i] = strings.Replace(l.creates[i], engine, engine+" ROW_FORMAT=DYNAMIC", 1)
	return c.exec(ctx, c.sql.lenient+"CREATE "+l.creates[i])
}

func (c *Conn) showCreate(ctx context.Context, t Table) (sqlconn.Row, error) {
	if !c.sql.rawResults {
		return c.row(ctx, "SHOW CREATE TABLE "+t.quoted())
	}

	if err := c.exec(ctx, "SET character_set_results=binary"); err != nil {
		return nil, err
	}

	r, err := c.row(ctx, "SHOW CREATE TABLE "+t.quoted())
	resetErr := c.exec(ctx, c.sql.session)
	return r, errors.Join(err, resetErr)
}
