package compare

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/tabledef"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// hasRows is the condition on information_schema.tables that leaves out views, and engines whose
// rows are in other tables.
const hasRows = `table_type<>'VIEW' AND IFNULL(engine, '') NOT IN ('MRG_MyISAM', 'FEDERATED', 'CONNECT', 'SPIDER', 'OQGRAPH', 'SPHINX')`

// TableColumns are the columns of information_schema.tables that describe a table.
const TableColumns = "table_schema db, table_name name, table_type type, engine engine, " + hasRows + " filled"

type table struct {
	Object
	kind, engine string // as in information_schema.tables
	hasRows      bool
}

func tableOf(r sqlconn.Row) table {
	return table{Object{KindTable, r["db"], r["name"]}, r["type"], r["engine"], r["filled"] == "1"}
}

func (sc *Scope) tables(ctx context.Context, s Session) (map[Object]table, error) {
	rows, err := s.Query(ctx, "SELECT "+TableColumns+" FROM information_schema.tables WHERE table_type<>'VIEW' AND table_schema "+sc.Schemas)
	all := map[Object]table{}
	for _, r := range rows {
		if t := tableOf(r); !sc.Skip(t.Object) {
			all[t.Object] = t
		}
	}

	return all, err
}

// transactional reports whether t has snapshots and row locks.
func (t *table) transactional() bool { return t.engine == "InnoDB" && t.kind != "SEQUENCE" }

type column struct {
	name, dataType, charset string
	nullable                bool
	members                 int  // of an ENUM or SET, or a few more
	noPad                   bool // its collation is one of MariaDB's that count trailing spaces
	descending              bool // in a key
}

func columnOf(r sqlconn.Row) column {
	return column{
		name:     r["name"],
		dataType: r["type"],
		charset:  r["charset"],
		nullable: r["nullable"] == "YES",
		noPad:    r["nopad"] == "1",
		members:  strings.Count(r["declared"], ",") + 1,
	}
}

// The data types whose values are exact as text.
var (
	numberTypes = []string{"tinyint", "smallint", "mediumint", "int", "bigint", "decimal", "year"}
	quotedTypes = []string{"date", "time", "datetime", "timestamp", "inet4", "inet6", "uuid"}
	shortTypes  = []string{"char", "varchar", "binary", "varbinary"}
)

var (
	floatTypes = []string{"float", "double"}
	codedTypes = []string{"enum", "set", "bit"} // an index sorts them by a number
)

// text returns an expression for a short ASCII text, without commas, that differs for different values.
func (c column) text() string {
	switch name := sqlconn.QuoteName(c.name); {
	case slices.Contains(numberTypes, c.dataType), slices.Contains(quotedTypes, c.dataType):
		return "CAST(" + name + " AS CHAR)"
	case slices.Contains(shortTypes, c.dataType):
		return "HEX(" + name + ")"
	case slices.Contains(floatTypes, c.dataType):
		return "CAST(CAST(" + name + " AS DOUBLE) AS CHAR)"
	case c.dataType == "enum", c.dataType == "set":
		return "CONCAT(CAST(" + name + " AS UNSIGNED), ':', SHA1(" + name + "))"
	case c.dataType == "json":
		return "SHA1(" + tabledef.ReadJSON(name) + ")"
	case strings.HasSuffix(c.dataType, "text"), strings.HasSuffix(c.dataType, "blob"):
		return "SHA1(" + name + ")" // CAST would return NULL beyond max_allowed_packet
	default:
		return "SHA1(CAST(" + name + " AS BINARY))"
	}
}

// A rowSet is the current rows of a table, or all versions of its rows.
type rowSet struct {
	table
	columns []column // without virtual ones, and without the period of a versioned table
	period  []string // the names of that period's start and end
	history bool
}

// rowSets reads the columns of t. The history of a table is a second set, because only the server
// knows which rows are current.
func (t *table) rowSets(ctx context.Context, s Session) ([]rowSet, error) {
	if !t.hasRows {
		return nil, nil
	}

	rows, err := s.Query(ctx, `SELECT column_name name, data_type type, character_set_name charset, generation_expression formula, extra extra,
		is_nullable nullable, column_type declared /*M! , collation_name RLIKE 'nopad|_0900_' nopad */
		FROM information_schema.columns WHERE table_schema=? AND table_name=? ORDER BY ordinal_position`, t.Database, t.Name)
	if err != nil {
		return nil, err
	}
	if len(rows) == 0 { // information_schema does not say why
		return nil, cmp.Or(s.Exec(ctx, "SHOW COLUMNS FROM "+t.sql()), errChanging)
	}

	current := rowSet{table: *t}
	timed := t.kind == "SYSTEM VERSIONED"
	for _, r := range rows {
		switch {
		case r["formula"] == "ROW START":
			current.period = slices.Insert(current.period, 0, r["name"])
		case r["formula"] == "ROW END":
			current.period = append(current.period, r["name"])
			timed = r["type"] == "timestamp" // transaction IDs are each server's own
		case !strings.Contains(r["extra"], "VIRTUAL"):
			current.columns = append(current.columns, columnOf(r))
		}
	}

	if !timed {
		return []rowSet{current}, nil
	}
	if current.period == nil {
		current.period = []string{"row_start", "row_end"}
	}

	all := current
	all.history = true
	return []rowSet{current, all}, nil
}

var errChanging = errors.New("its definition keeps changing")

func (rs *rowSet) from() string {
	if rs.history {
		return " FROM " + rs.sql() + " FOR SYSTEM_TIME ALL"
	}
	return " FROM " + rs.sql()
}

// hash returns an expression for 60 bits of a row's SHA-1.
func (rs *rowSet) hash() string {
	texts := []string{"''"}
	for _, c := range rs.columns {
		texts = append(texts, "IFNULL("+c.text()+", 'N')")
	}

	if rs.history && rs.period != nil { // a current row ends in 2038 or, from MariaDB 11.5 on, in 2106
		texts = append(texts, "CAST("+sqlconn.QuoteName(rs.period[0])+" AS CHAR)",
			"REPLACE(CAST("+RowEnd(rs.period[0], rs.period[1])+" AS CHAR), '2106-02-07 06:28:15', '2038-01-19 03:14:07')")
	}

	return "CAST(CONV(LEFT(SHA1(CONCAT_WS(',', " + strings.Join(texts, ", ") + ")), 15), 16, 10) AS UNSIGNED)"
}

// RowEnd returns the expression for the end of a row's period, as a copy has it. A cascade on a
// replica can end a row before its start, and no server loads that.
func RowEnd(start, end string) string {
	return "GREATEST(" + sqlconn.QuoteName(end) + ", " + sqlconn.QuoteName(start) + " + INTERVAL 1 MICROSECOND)"
}

// A checksum has the number of rows and the sum of their hashes. With XOR, two equal rows would cancel out.
type checksum struct{ rows, sum string }

func (c checksum) count() int64 {
	n, _ := strconv.ParseInt(c.rows, 10, 64) // it is only for the progress
	return n
}

// checksumColumns returns the columns of a query for readChecksum.
func (rs *rowSet) checksumColumns() string { return "COUNT(*) n, SUM(" + rs.hash() + ") sum" }

func readChecksum(ctx context.Context, s Session, query string) (checksum, error) {
	rows, err := s.Query(ctx, query)
	if err != nil {
		return checksum{}, err
	}
	if len(rows) != 1 {
		return checksum{}, errors.New("the server sent no checksum")
	}

	return checksum{rows[0]["n"], rows[0]["sum"]}, nil
}

// explain describes two different checksums of the whole set.
func (rs *rowSet) explain(p pair[checksum]) string {
	switch {
	case rs.history:
		return "has another history"
	case p.source.rows == p.copied.rows:
		return "has other values in its rows"
	case p.copied.rows == "1":
		return "has 1 row instead of " + p.source.rows
	}

	return "has " + p.copied.rows + " rows instead of " + p.source.rows
}
