package mariadb

import (
	"cmp"
	"context"
	"database/sql"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/agent/tabledef"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// batchSize is the approximate size of one INSERT, in bytes. Small transactions keep the replication lag low.
const batchSize = 512 << 10

// maxInlineValue is the longest value, in bytes, that stays inside the INSERT of an oversized row.
const maxInlineValue = 64

// A copier sends rows to a table in statements that fit the server's max_allowed_packet.
type copier struct {
	to      *Conn
	insert  string // up to the first row
	columns []column
	packet  int // max_allowed_packet
	count   tool.Counter

	rows []string // the rows of the next INSERT
	size int      // their size in bytes
}

// insertInto returns "INSERT INTO name (columns) " for the table with t's name in the session's
// current database. It also returns the comma-separated column names alone.
func insertInto(t Table, columns []column) (insert, names string) {
	var all []string
	for _, c := range columns {
		all = append(all, c.name)
	}

	names = strings.Join(all, ",")
	insert = "INSERT INTO " + sqlconn.QuoteName(t.Name) + " (" + names + ") "
	if t.Type == "SYSTEM VERSIONED" {
		insert = "SET STATEMENT system_versioning_insert_history=1 FOR " + insert
	}

	return insert, names
}

// copyRows copies the rows of t between two sessions, into the table of the same name in the
// destination's current database. It does not use mariadb-dump, which would round FLOAT columns.
func copyRows(ctx context.Context, from, to *Conn, t Table, count tool.Counter) error {
	columns, source, err := from.columns(ctx, t)
	if err != nil {
		return err
	}

	limit, err := to.row(ctx, "SELECT @@max_allowed_packet packet")
	if err != nil {
		return err
	}

	var reads []string
	for _, c := range columns {
		reads = append(reads, c.read)
	}

	insert, _ := insertInto(t, columns)
	c := copier{to: to, insert: insert + "VALUES ", columns: columns, packet: int(limit.Int("packet")), count: count}

	query := "SELECT " + strings.Join(reads, ",") + " FROM " + source
	err = from.conn.EachRaw(ctx, query, func(_ []string, values []sql.RawBytes) error {
		return c.add(ctx, values)
	})
	if err != nil {
		return err
	}

	return c.flush(ctx)
}

// add queues a row. If the row does not fit into the current batch, add sends the batch first.
func (c *copier) add(ctx context.Context, values []sql.RawBytes) (err error) {
	texts := make([]string, len(values))
	size := 0
	for i, v := range values {
		texts[i] = c.columns[i].literal(v)
		size += len(texts[i]) + 2
	}

	if c.size+size > min(batchSize, c.packet/2) {
		if err := c.flush(ctx); err != nil {
			return err
		}
	}

	// An oversized row sends its long values in variables. It also fills the batch, so the next row flushes the batch
	// before the variables are set again.
	if size > c.packet/2 {
		for i, v := range values {
			if c.columns[i].form != asBytes || len(v) <= maxInlineValue {
				continue
			}

			texts[i], err = c.sendAhead(ctx, i, v)
			if err != nil {
				return err
			}
		}
	}

	c.rows = append(c.rows, "("+strings.Join(texts, ",")+")")
	c.size += size
	return nil
}

// sendAhead uploads a column's value to an SQL user variable in several statements, and returns the
// variable's name for use in an INSERT. That is needed for a row too large for one statement.
func (c *copier) sendAhead(ctx context.Context, column int, value []byte) (string, error) {
	if len(value) > c.packet {
		return "", fmt.Errorf("a value of %s has %d bytes: raise the server's max_allowed_packet to that",
			c.columns[column].name, len(value))
	}

	variable := fmt.Sprint("@value", column)
	start := "_binary''"

	// Escapes can double the size of a piece.
	for piece := range slices.Chunk(value, c.packet/3) {
		literal := "_binary" + sqlconn.QuoteString(string(piece))
		if err := c.to.exec(ctx, "SET "+variable+"=CONCAT("+start+", "+literal+")"); err != nil {
			return "", err
		}
		start = variable
	}

	return variable, nil
}

// flush sends the queued rows in one INSERT.
func (c *copier) flush(ctx context.Context) error {
	if len(c.rows) == 0 {
		return nil
	}

	err := c.to.exec(ctx, c.insert+strings.Join(c.rows, ","))
	c.count(int64(len(c.rows)))

	c.rows = c.rows[:0]
	c.size = 0

	return err
}

// literal returns a value of this column, as selected with the expression c.read, as an SQL literal.
func (c column) literal(value sql.RawBytes) string {
	switch {
	case value == nil:
		return "NULL"
	case c.form == asBytes:
		return "_binary" + sqlconn.QuoteString(string(value))
	case c.form == asNumber:
		return string(value)
	case c.form == asJSON:
		return cmp.Or(tabledef.JSON(string(value)), sqlconn.QuoteString(string(value)))
	}

	return sqlconn.QuoteString(string(value))
}
