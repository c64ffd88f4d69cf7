package mariadb

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"unicode"

	"github.com/drover-lvs/drover/internal/agent/backup/archive"
	"github.com/drover-lvs/drover/internal/agent/backup/tool"
	"github.com/drover-lvs/drover/internal/agent/tabledef"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A Table describes a table, with the row count and checksum that a backup has recorded for it.
type Table struct {
	Database string `json:"database"`
	Name     string `json:"name"`
	Engine   string `json:"engine"`
	Type     string `json:"type"` // BASE TABLE, SYSTEM VERSIONED or SEQUENCE
	Rows     int64  `json:"rows"`
	Sum      string `json:"sum,omitempty"`
	Unnoted  string `json:"unnoted,omitempty"`  // why there is no Sum
	Damaged  bool   `json:"damaged,omitempty"`  // the server or mariadb-backup could not read it
	Excluded bool   `json:"excluded,omitempty"` // the backup does not even have its files

	file string // its files, relative to the data directory and without an extension

	// typed makes Sum cover the types inside JSON, which only a copy through SQL can lose. No stored checksum has them.
	typed bool
}

func (t Table) String() string { return t.Database + "." + t.Name }

func (t Table) is(other Table) bool { return t.Database == other.Database && t.Name == other.Name }

func (t Table) quoted() string { return sqlconn.QuoteName(t.Database, t.Name) }

// stored reports whether the table has rows of its own on this server's disk.
func (t Table) stored() bool {
	switch t.Engine {
	case "MEMORY", "BLACKHOLE", "MRG_MyISAM", "MRG_MYISAM", "FEDERATED", "CONNECT", "SPIDER", "SPHINX", "OQGRAPH", "S3":
		return false
	}
	return true
}

// siteData is an SQL condition, to follow a column name, that excludes the server's own databases. Their statistics and
// logs change by themselves.
const siteData = " NOT IN ('mysql','information_schema','performance_schema','sys')"

func (c *Conn) tables(ctx context.Context, where string) (all []Table, err error) {
	rows, err := c.rows(ctx, "SELECT table_schema, table_name, engine, table_type, "+c.sql.fileOf+
		" file FROM information_schema.tables WHERE table_type<>'VIEW' AND "+where+" ORDER BY 1, 2")
	for _, r := range rows {
		t := Table{
			Database: r["table_schema"],
			Name:     r["table_name"],
			Engine:   r["engine"],
			Type:     r["table_type"],
			file:     r["file"],
		}
		if t.file == "" {
			t.file = fileName(t.Database) + "/" + fileName(t.Name)
		}

		all = append(all, t)
	}

	return all, err
}

// storedTables lists the site's tables that have rows on this server's disk.
func (c *Conn) storedTables(ctx context.Context) ([]Table, error) {
	all, err := c.tables(ctx, "table_schema"+siteData)
	return slices.DeleteFunc(all, func(t Table) bool { return !t.stored() }), err
}

// fileName returns how the server writes a name on disk. That is right for ASCII and Chinese;
// letters that have a case use other codes.
func fileName(name string) string {
	var b strings.Builder
	for _, r := range name {
		isAlphanumeric := r <= unicode.MaxASCII && (unicode.IsLetter(r) || unicode.IsDigit(r))
		if r == '_' || isAlphanumeric {
			b.WriteRune(r)
		} else {
			fmt.Fprintf(&b, "@%04x", r)
		}
	}

	return b.String()
}

// A column holds the SQL expressions that checksum and copy a table column without loss.
type column struct {
	name string // quoted
	hash string // an expression for the bytes that the checksum covers
	read string // an expression for the value to copy
	form form   // of that value
}

// A form says how a column's value is written as an SQL literal: as a binary string, as text or as a number.
type form int

const (
	asBytes form = iota // as they are
	asText              // for the server to parse
	asNumber
	asJSON // as text, unless that would lose a type or a digit
)

// columns returns a table's columns, without the generated ones. source is the text to put after FROM to read all rows,
// including the history of a system-versioned table.
func (c *Conn) columns(ctx context.Context, t Table) (all []column, source string, err error) {
	rows, err := c.rows(ctx, `SELECT column_name, data_type, generation_expression expression FROM information_schema.columns
		WHERE table_schema=`+sqlconn.QuoteString(t.Database)+" AND table_name="+sqlconn.QuoteString(t.Name)+" ORDER BY ordinal_position")
	source = t.quoted()

	period := false
	for _, r := range rows {
		if e := r["expression"]; e == "ROW START" || e == "ROW END" {
			period = true
		} else if e != "" {
			continue
		}
		all = append(all, newColumn(r["column_name"], r["data_type"]))
	}

	if t.Type == "SYSTEM VERSIONED" {
		source += " FOR SYSTEM_TIME ALL"
		if !period {
			all = append(all, newColumn("row_start", "timestamp"), newColumn("row_end", "timestamp"))
		}
	}

	return all, source, err
}

func newColumn(name, kind string) column {
	name = sqlconn.QuoteName(name)
	raw := "CAST(" + name + " AS BINARY)"
	switch kind {
	case "float": // prints with six digits, which is fewer than it holds
		double := "CAST(CAST(" + name + " AS DOUBLE) AS BINARY)"
		return column{name, double, double, asText}
	case "inet4", "inet6", "uuid":
		text := "CAST(" + name + " AS CHAR)"
		return column{name, text, text, asText}
	case "json": // MySQL's binary format
		return column{name, "CAST(" + name + " AS CHAR)", tabledef.ReadJSON(name), asJSON}
	case "enum", "set": // a collation may take two members for the same
		return column{name, raw, "CAST(" + name + " AS UNSIGNED)", asNumber}
	case "mediumtext", "longtext", "mediumblob", "longblob": // CAST makes NULL of what exceeds max_allowed_packet
		return column{name, name, raw, asBytes}
	}

	return column{name, raw, raw, asBytes}
}

// measure counts the rows and sums a hash of each. Unlike CHECKSUM TABLE, the sum does not depend
// on how rows are stored.
func (c *Conn) measure(ctx context.Context, t Table) (Table, error) {
	columns, source, err := c.columns(ctx, t)
	if err != nil {
		return t, err
	}

	values := []string{"''"}
	for _, col := range columns {
		if t.typed && col.form == asJSON {
			col.hash = col.read
		}
		values = append(values, "IFNULL(CRC32("+col.hash+"),'')")
	}

	r, err := c.row(ctx, "SELECT SQL_NO_CACHE COUNT(*) n, IFNULL(SUM(CAST(CONV(LEFT(MD5(CONCAT_WS(',',"+strings.Join(values, ",")+
		")),16),16,10) AS UNSIGNED)),0) total FROM "+source)
	t.Rows = r.Int("n")
	t.Sum = r["total"]

	return t, err
}

// Compare checks each table against its recorded row count and checksum. A table without a checksum
// only has to be readable. Compare reports its progress in rows to the callback count, and returns
// the differences as an archive.MismatchError.
func (c *Conn) Compare(ctx context.Context, noted []Table, count tool.Counter) error {
	var found archive.MismatchError
	for _, want := range noted {
		if want.Damaged {
			continue
		}

		got, err := c.measure(ctx, want)
		switch {
		case sqlconn.IsServerError(err):
			found = append(found, fmt.Sprintf("table %q can't be read: %v", want, err))
		case err != nil:
			return fmt.Errorf("read table %q: %w", want, err)
		case want.Sum == "":
		case got.Rows != want.Rows:
			found = append(found, fmt.Sprintf("table %q has %d rows instead of %d", want, got.Rows, want.Rows))
		case got.Sum != want.Sum:
			found = append(found, fmt.Sprintf("table %q has other values", want))
		}

		count(want.Rows)
	}

	return found.OrNil()
}
