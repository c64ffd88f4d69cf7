package compare

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A key is a unique index by which a table can be read in order. Its values travel as an ID:
// hexadecimal, between commas.
type key struct {
	index   string
	columns []column
}

// findKey returns the first such index, or nil.
func (rs *rowSet) findKey(ctx context.Context, s Session) (*key, error) {
	rows, err := s.Query(ctx, "SHOW INDEX FROM "+rs.sql())
	columns := map[string][]column{}
	unfit := map[string]bool{}
	for _, r := range rows {
		index := r["Key_name"]
		i := slices.IndexFunc(rs.columns, func(c column) bool { return c.name == r["Column_name"] })
		switch {
		case slices.Contains(rs.period, r["Column_name"]):
		case i < 0, !rs.columns[i].ordered(len(columns[index]) == 0), r["Non_unique"] != "0", r["Null"] == "YES", r["Sub_part"] != "",
			r["Collation"] != "A", r["Index_type"] == "HASH", r["Ignored"] == "YES", r["Visible"] == "NO":
			unfit[index] = true
		default:
			columns[index] = append(columns[index], rs.columns[i])
		}
	}

	for _, r := range rows {
		if index := r["Key_name"]; !unfit[index] && columns[index] != nil {
			return &key{index, columns[index]}, err
		}
	}

	return nil, err
}

// ordered reports whether a server can seek to a value of c. It scans for an ENUM, which is cheap
// only behind another column.
func (c column) ordered(first bool) bool {
	return slices.Contains(slices.Concat(numberTypes, quotedTypes, shortTypes), c.dataType) ||
		c.dataType == "enum" && !first
}

func (k *key) join(separator string, each func(int, column) string) string {
	parts := make([]string, len(k.columns))
	for i, c := range k.columns {
		parts[i] = each(i, c)
	}
	return strings.Join(parts, separator)
}

// id returns the expression for a row's ID.
func (k *key) id() string {
	return "CONCAT_WS(',', " + k.join(", ", func(_ int, c column) string {
		switch {
		case slices.Contains(shortTypes, c.dataType):
			return c.text()
		case c.dataType == "enum":
			return "HEX(CAST(" + sqlconn.QuoteName(c.name) + "+0 AS CHAR))"
		}

		return "HEX(" + c.text() + ")"
	}) + ")"
}

// value returns the bytes of the ith column in an ID.
func value(id string, i int) []byte {
	parts := strings.Split(id, ",")
	b, _ := hex.DecodeString(parts[min(i, len(parts)-1)]) // a damaged ID finds no row
	return b
}

// literal returns a value as SQL. IDs from a replica go into the primary's queries, so no byte may end the literal.
func (c column) literal(value []byte) string {
	switch text := string(value); {
	case slices.Contains(shortTypes, c.dataType) && c.charset != "":
		return fmt.Sprintf("_%s x'%x'", c.charset, value)
	case slices.Contains(shortTypes, c.dataType), strings.Trim(text, "0123456789abcdef-:. ") != "":
		return fmt.Sprintf("x'%x'", value)
	case slices.Contains(quotedTypes, c.dataType), strings.Trim(strings.TrimPrefix(text, "-"), "0123456789.") != "":
		return "'" + text + "'"
	default:
		return text
	}
}

// is returns the condition for the row with this ID.
func (k *key) is(id string) string {
	return k.join(" AND ", func(i int, c column) string {
		return sqlconn.QuoteName(c.name) + "=" + c.literal(value(id, i))
	})
}

// beyond returns the condition for the rows on one side of an ID; op is > or <=. MariaDB uses no
// index for (a, b) > (1, 2).
func (k *key) beyond(op, id string) string {
	return "(" + k.join(" AND (", func(i int, c column) string {
		name := sqlconn.QuoteName(c.name)
		bound := c.literal(value(id, i))
		if i == len(k.columns)-1 {
			return name + op + bound
		}
		return name + op[:1] + bound + " OR " + name + "=" + bound
	}) + strings.Repeat(")", len(k.columns))
}

// show returns an ID for people.
func (k *key) show(id string) string {
	return k.join(", ", func(i int, c column) string {
		if strings.HasSuffix(c.dataType, "binary") {
			return fmt.Sprintf("%s=0x%.32x", printable(c.name), value(id, i))
		}
		return printable(c.name) + "=" + printable(fmt.Sprintf("%.64s", value(id, i)))
	})
}
