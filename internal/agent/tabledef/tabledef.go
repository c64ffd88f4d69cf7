// Package tabledef repairs what MariaDB and MySQL lose when they print a table's definition or a
// JSON value, for clones and restores.
package tabledef

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/lazy"
)

// Columns begins the query for the rows that Correct takes.
const Columns = `SELECT table_schema db, table_name tbl, column_name name, data_type kind, column_type type, column_default value
	FROM information_schema.columns`

// A Table is a table on a server. Query must use one session, which may create a temporary table.
type Table struct {
	Database, Name string
	Query          func(ctx context.Context, query string) ([]sqlconn.Row, error)

	// NoTemporary does without that table, which only MariaDB can. Once a transaction has created a temporary table there,
	// a rollback to a savepoint releases no metadata locks.
	NoTemporary bool
}

const quotedText = `'(?:[^'\\]|''|\\.)*'`

var (
	member = lazy.Compile(quotedText)
	// columnHead matches a column's definition after its name: the type, what precedes the default, and the default.
	columnHead = lazy.Compile(`^(\w+(?:\((?:x?` + quotedText + `|[\d,])*\))?)([^'\n]*? DEFAULT )?(` + quotedText + `|0x[0-9A-F]+|[-+.\de]+)?`)
)

var archiveCounter = lazy.Compile(`(?m)^(\) ENGINE=ARCHIVE) AUTO_INCREMENT=\d+`)

// Fillable drops the next ID from the definitions of ARCHIVE tables, which refuse each row with a lower ID.
func Fillable(definitions string) string { return archiveCounter.ReplaceAllString(definitions, "$1") }

// Correct corrects one column in the output of SHOW CREATE TABLE. The server prints defaults and
// the members of an ENUM or SET in utf8mb3, with a question mark for an emoji or a binary byte, and
// rounds the default of a FLOAT.
func (t Table) Correct(ctx context.Context, column sqlconn.Row, create string) (_ string, err error) {
	name := sqlconn.QuoteName(column["name"])
	kind := column["kind"]
	if kind != "float" && !strings.Contains(column["type"]+column["value"], "?") {
		return create, nil
	}

	start := "\n  " + name + " "
	before, rest, _ := strings.Cut(create, start)
	head := columnHead.FindStringSubmatch(rest)
	if head == nil {
		return "", fmt.Errorf("SHOW CREATE TABLE has an unknown form: %.60q", rest)
	}

	typ, between, value := head[1], head[2], head[3]
	if strings.Contains(typ, "?") {
		if typ, err = t.members(ctx, name, kind, len(member.FindAllString(typ, -1))); err != nil {
			return "", err
		}
	}

	// The default of a TEXT or BLOB is an expression, which is printed as it is. MySQL prints a
	// difficult default in hexadecimal.
	if between != "" &&
		value != "" &&
		!strings.HasPrefix(value, "0x") &&
		!strings.HasSuffix(kind, "text") &&
		!strings.HasSuffix(kind, "blob") {
		// DEFAULT needs a row, and an outer join makes it NULL unless the table is a derived one.
		source := fmt.Sprintf(" FROM (SELECT 1) one LEFT JOIN (SELECT %s FROM %s LIMIT 1) t ON TRUE",
			name, sqlconn.QuoteName(t.Database, t.Name))
		read := "CONCAT('_', CHARSET(" + name + "), ' X''', HEX(CAST(DEFAULT(" + name + ") AS BINARY)), '''')"
		if kind == "float" {
			read = "CAST(DEFAULT(" + name + ") AS DOUBLE)"
		}

		r, err := t.row(ctx, "SELECT "+read+" value"+source)
		if err == nil && r["value"] == "" { // in MySQL, an outer join makes it NULL for a NOT NULL column
			r, err = t.row(ctx, "SELECT COUNT(*), "+read+" value FROM "+sqlconn.QuoteName(t.Database, t.Name))
		}
		if err != nil {
			return "", err
		}

		value = cmp.Or(r["value"], value)
	}

	return before + start + typ + between + value + rest[len(head[0]):], nil
}

func (t Table) row(ctx context.Context, query string) (sqlconn.Row, error) {
	rows, err := t.Query(ctx, query)
	if len(rows) == 0 {
		return nil, err
	}
	return rows[0], err
}

func (t Table) exec(ctx context.Context, statements ...string) error {
	for _, s := range statements {
		if _, err := t.Query(ctx, s); err != nil {
			return err
		}
	}
	return nil
}
