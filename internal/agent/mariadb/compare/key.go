package compare

import (
	"context"
	"encoding/hex"
	"fmt"
	"slices"
	"strconv"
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
			r["Collation"] == "", r["Index_type"] == "HASH", r["Ignored"] == "YES", r["Visible"] == "NO":
			unfit[index] = true
		default:
			c := rs.columns[i]
			c.descending = r["Collation"] == "D"
			columns[index] = append(columns[index], c)
		}
	}

	for _, r := range rows {
		if index := r["Key_name"]; !unfit[index] && columns[index] != nil {
			return &key{index, columns[index]}, err
		}
	}

	return nil, err
}

// ordered reports whether a server can seek to a value of c. For an ENUM or a SET with too many values it scans, which
// is cheap only behind another column.
func (c column) ordered(first bool) bool {
	const exactBits = 52 // a server may compare a SET as a DOUBLE

	switch c.dataType {
	case "char":
		// MariaDB pads such values in the index, but not in a condition. The chunks would miss the rows where both disagree.
		return !c.noPad
	case "enum":
		return c.listedValues() > 0 || !first
	case "set":
		return c.listedValues() > 0 || !first && c.members <= exactBits
	}

	return slices.Contains(slices.Concat(numberTypes, quotedTypes, shortTypes, floatTypes, codedTypes), c.dataType)
}

// listedValues returns how many values an ENUM or a SET has, or 0 if a query can't list them all.
func (c column) listedValues() int {
	const maxBits = 10

	switch {
	case c.dataType == "enum" && c.members < 1<<maxBits:
		return c.members + 1
	case c.dataType == "set" && c.members <= maxBits:
		return 1 << c.members
	}

	return 0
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
		case slices.Contains(codedTypes, c.dataType):
			return "HEX(CAST(CAST(" + sqlconn.QuoteName(c.name) + " AS UNSIGNED) AS CHAR))"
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
	case slices.Contains(floatTypes, c.dataType):
		number, _ := strconv.ParseFloat(text, 64) // a damaged ID finds another row
		return strconv.FormatFloat(number, 'e', -1, 64)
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

// A side is one of the two parts into which an ID divides an index.
type side bool

const (
	upTo  side = false // with the ID's own row
	after side = true
)

// beyond returns the condition for the rows on one side of an ID. MariaDB uses no index for (a, b) > (1, 2).
func (k *key) beyond(which side, id string) string {
	return "(" + k.join(" AND (", func(i int, c column) string {
		bound := c.literal(value(id, i))
		strictly := c.beyond(which, bound)
		if which == after && i == len(k.columns)-1 {
			return strictly
		}
		return strictly + " OR " + sqlconn.QuoteName(c.name) + "=" + bound
	}) + strings.Repeat(")", len(k.columns))
}

// beyond returns the condition for the values on one side of a literal, without the literal itself.
func (c column) beyond(which side, bound string) string {
	name := sqlconn.QuoteName(c.name)
	greater := (which == after) != c.descending

	switch {
	case c.listedValues() > 0:
		return c.among(bound, greater)
	case greater:
		return name + ">" + bound
	default:
		return name + "<" + bound
	}
}

// among lists the greater or the smaller values of an ENUM or a SET, because a server uses no index for their ranges.
func (c column) among(bound string, greater bool) string {
	limit, _ := strconv.Atoi(bound) // it comes from the primary

	var values []string
	for v := range c.listedValues() {
		if v != limit && (v > limit) == greater {
			values = append(values, strconv.Itoa(v))
		}
	}

	if len(values) == 0 {
		return "FALSE"
	}
	return sqlconn.QuoteName(c.name) + " IN (" + strings.Join(values, ",") + ")"
}

// order returns what follows ORDER BY.
func (k *key) order(table Object) string {
	return k.join(", ", func(_ int, c column) string {
		name := table.sql() + "." + sqlconn.QuoteName(c.name)
		if c.descending {
			return name + " DESC"
		}
		return name
	})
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
