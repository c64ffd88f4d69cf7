package clone

import (
	"context"
	"encoding/hex"
	"errors"
	"unicode/utf8"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/tabledef"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A column describes how to select a column's values and write them as SQL literals without loss.
type column struct {
	name, read string
	quote      string // around a value that is plain text
	null       string // the SQL for a value that is read as NULL
	raw        bool   // its bytes go as a binary string
	geometry   bool   // ALTER TABLE can leave an empty value, which no INSERT accepts
	json       bool   // MySQL's type, which takes no binary string
}

func newColumn(name, dataType string) column {
	c := column{name: sqlconn.QuoteName(name), read: sqlconn.QuoteName(name), null: "NULL"}
	switch dataType {
	case "tinyint", "smallint", "mediumint", "int", "bigint", "decimal", "year":
	case "float", "double":
		c.read = "CAST(" + c.name + " AS DOUBLE)"
		c.quote = "'"
	case "enum", "set", "bit":
		c.read = "CAST(" + c.name + " AS UNSIGNED)"
	case "date", "time", "datetime", "timestamp", "inet4", "inet6", "uuid":
		c.quote = "'"
	case "json":
		c.read = tabledef.ReadJSON(c.name)
		c.json = true
	case "geometry", "point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon",
		"geometrycollection", "geomcollection":
		c.raw = true
		c.geometry = true
	default:
		c.raw = true
	}

	return c
}

// currentEnd is where the current rows of a versioned table end on this server: in 2038 or, from
// MariaDB 11.5 on, in 2106.
const currentEnd = "COALESCE(FROM_UNIXTIME(4294967295.999999), FROM_UNIXTIME(2147483647.999999))"

// rowEnd returns the column that ends a row's period. A current row stays current on a server of another series.
func rowEnd(start, name string) column {
	c := newColumn(name, "timestamp")
	c.read = "NULLIF(" + compare.RowEnd(start, name) + ", " + currentEnd + ")"
	c.null = "@current_end"
	return c
}

// appendValue appends a value as an SQL literal. NULL is nil.
func (c *column) appendValue(b, value []byte) []byte {
	switch {
	case value == nil:
		return append(b, c.null...)
	case c.json:
		if built := tabledef.JSON(string(value)); built != "" {
			return append(b, built...)
		}
		return appendString(append(b, "_utf8mb4 "...), value)
	case c.raw:
		return appendString(append(b, "_binary "...), value)
	}

	b = append(b, c.quote...)
	b = append(b, value...)
	return append(b, c.quote...)
}

// escapes has the letter for each byte that a server or a client program would misread inside a string.
var escapes = [256]byte{0: '0', '\n': 'n', '\r': 'r', 0x1a: 'Z', '\'': '\'', '\\': '\\'}

// appendString appends bytes as a literal. Text stays text, which is half as long to parse as hexadecimal.
func appendString(b, value []byte) []byte {
	if !utf8.Valid(value) {
		return append(hex.AppendEncode(append(b, "x'"...), value), '\'')
	}

	b = append(b, '\'')
	for _, char := range value {
		if letter := escapes[char]; letter != 0 {
			b = append(b, '\\', letter)
		} else {
			b = append(b, char)
		}
	}

	return append(b, '\'')
}

// columns returns the columns of table that an INSERT can set.
func (s *Server) columns(ctx context.Context, table sqlconn.Row, exact bool) (list []column, err error) {
	start := "row_start"
	end := "row_end"
	timed := true
	err = s.Each(ctx, func(r sqlconn.Row) {
		switch r["formula"] {
		case "":
			list = append(list, newColumn(r["name"], r["type"]))
		case "ROW START":
			start = r["name"]
		case "ROW END":
			end = r["name"]
			timed = r["type"] == "timestamp"
		}
	}, `SELECT column_name name, data_type type, generation_expression formula FROM information_schema.columns
		WHERE table_schema=? AND table_name=? ORDER BY ordinal_position`, table["db"], table["name"])

	if table["type"] == "SYSTEM VERSIONED" && timed {
		list = append(list, newColumn(start, "timestamp"), rowEnd(start, end))
	}
	if err == nil && exact && !timed {
		var old sqlconn.Row
		old, err = s.One(ctx, "SELECT 1 FROM "+tableName(table)+" FOR SYSTEM_TIME ALL WHERE "+sqlconn.QuoteName(end)+" < ~0 LIMIT 1")
		if old != nil {
			return nil, errors.New("its history has transaction IDs, which no other server can load: run DELETE HISTORY, or version it by time")
		}
	}

	return list, err
}
