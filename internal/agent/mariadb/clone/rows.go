package clone

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"maps"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/tabledef"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A clone copies rows by itself, because mariadb-dump and mysqldump round FLOAT values to six digits.

// insertSize limits the multi-row INSERT statements of an SQL dump: a statement ends once its
// values exceed this many bytes.
const insertSize = 512 << 10

func (mariaDB) rowsPreamble() string {
	return `SET NAMES utf8mb4, time_zone='+00:00', sql_mode='NO_AUTO_VALUE_ON_ZERO,ALLOW_INVALID_DATES', autocommit=1, foreign_key_checks=0,
	check_constraint_checks=0, system_versioning_insert_history=1, max_statement_time=0;
SET @current_end=` + currentEnd + ";\n"
}

// currentEnd is where the current rows of a versioned table end on this server: in 2038 or, from
// MariaDB 11.5 on, in 2106.
const currentEnd = "COALESCE(FROM_UNIXTIME(4294967295.999999), FROM_UNIXTIME(2147483647.999999))"

// beginSnapshot starts a transaction with a consistent snapshot.
func (s *Server) beginSnapshot(ctx context.Context) error {
	return s.Exec(ctx, compare.Settings+"; SET net_write_timeout=3600, wait_timeout=3600; START TRANSACTION WITH CONSISTENT SNAPSHOT")
}

// snapshotPosition returns the GTID position of the session's snapshot. MariaDB passes it through
// variables that all sessions share, so another session that reads any status, as a role check
// does, can replace it with a later one. A clone would then lack the transactions in between. So an
// answer counts only after it has come several times in a row.
func (s *Server) snapshotPosition(ctx context.Context) (gtid.List, error) {
	const repeats, attempts = 8, 1000
	var last sqlconn.Row
	same := 0
	for range attempts {
		at, err := s.Variables(ctx, "SHOW STATUS LIKE 'Binlog_snapshot%'")
		if err != nil {
			return nil, err
		}

		if !maps.Equal(at, last) {
			last = at
			same = 0
		}

		same++
		if same == repeats {
			return s.PositionAt(ctx, at["Binlog_snapshot_file"], at.Uint("Binlog_snapshot_position"))
		}
	}

	return nil, errors.New("the position of the snapshot keeps changing: try again")
}

// tables returns the user tables in two lists: those that a consistent snapshot covers (InnoDB
// tables and sequences), and all others. It skips engines that keep their rows in other tables,
// such as FEDERATED.
func (s *Server) tables(ctx context.Context) (covered, others []sqlconn.Row, err error) {
	err = s.Each(ctx, func(r sqlconn.Row) {
		if r["engine"] == "InnoDB" || r["type"] == "SEQUENCE" {
			covered = append(covered, r)
		} else {
			others = append(others, r)
		}
	}, `SELECT table_schema db, table_name name, table_type type, engine engine FROM information_schema.tables
		WHERE `+compare.HasRows+` AND table_schema `+session.UserSchemas+`
		ORDER BY BINARY table_schema, BINARY table_name`)

	return covered, others, err
}

func tableName(table sqlconn.Row) string { return sqlconn.QuoteName(table["db"], table["name"]) }

// writeRows writes the rows of tables as SQL, and adds their checksums to the image.
func (s *Server) writeRows(ctx context.Context, w io.Writer, tables []sqlconn.Row, image *Image) error {
	if _, err := io.WriteString(w, s.dialect().rowsPreamble()); err != nil {
		return err
	}

	for _, t := range tables {
		exact := image.exact && !image.manifest.Skip(compare.Object{Database: t["db"], Name: t["name"]})
		if err := image.manifest.ReadRows(ctx, s, t["db"], t["name"], func() error { return s.writeInZone(ctx, w, t, exact) }); err != nil {
			return fmt.Errorf("copy the table %q: %w", t["db"]+"."+t["name"], err)
		}
	}

	return nil
}

// A column describes how to select a column's values and write them as SQL literals without loss.
type column struct {
	name, read string
	quote      string // around a value that is plain text
	null       string // the SQL for a value that is read as NULL
	raw        bool   // its bytes go as a hexadecimal literal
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
		c.json = true
	case "geometry", "point", "linestring", "polygon", "multipoint", "multilinestring", "multipolygon", "geometrycollection", "geomcollection":
		c.raw = true
		c.geometry = true
	default:
		c.raw = true
	}

	return c
}

// rowEnd returns the column that ends a row's period. A current row stays current on a server of another series.
func rowEnd(start, name string) column {
	c := newColumn(name, "timestamp")
	c.read = "NULLIF(" + compare.RowEnd(start, name) + ", " + currentEnd + ")"
	c.null = "@current_end"
	return c
}

func (c column) appendValue(b []byte, value string, present bool) []byte {
	switch {
	case !present:
		return append(b, c.null...)
	case c.json:
		if built := tabledef.JSON(value); built != "" {
			return append(b, built...)
		}
		return fmt.Appendf(b, "_utf8mb4 x'%x'", value)
	case c.raw:
		return append(hex.AppendEncode(append(b, "x'"...), []byte(value)), '\'')
	}

	return append(b, c.quote+value+c.quote...)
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

// writeTable writes the rows of a table as INSERT statements. With exact, it refuses rows that no server could load.
func (s *Server) writeTable(ctx context.Context, w io.Writer, table sqlconn.Row, exact bool) error {
	columns, err := s.columns(ctx, table, exact)
	if err != nil {
		return err
	}

	var names, reads, aliases []string
	for i, c := range columns {
		alias := fmt.Sprint("c", i)
		aliases = append(aliases, alias)
		names = append(names, c.name)
		reads = append(reads, c.read+" "+alias)
	}

	query := "SELECT " + strings.Join(reads, ",") + " FROM " + tableName(table)
	if table["type"] == "SYSTEM VERSIONED" {
		query += " FOR SYSTEM_TIME ALL"
	}

	out := inserter{w: w, table: tableName(table), columns: strings.Join(names, ",")}
	addRow := func(r sqlconn.Row) {
		out.beginRow()
		for i, c := range columns {
			value, present := r[aliases[i]]

			emptyGeometry := c.geometry && present && value == ""
			if exact && emptyGeometry {
				out.err = fmt.Errorf("%s has an empty geometry, which no server can load: set a value where its LENGTH is 0", c.name)
			}

			out.addValue(c, value, present)
		}
		out.endRow()
	}

	if err := s.Each(ctx, addRow, query); err != nil {
		return err
	}

	out.flush()
	return out.err
}

// An inserter collects rows into INSERT statements of about insertSize bytes. After an error, it writes nothing more.
type inserter struct {
	w              io.Writer
	table, columns string // quoted
	values         []byte // each value and each row is followed by a comma
	err            error
}

func (in *inserter) beginRow() {
	in.values = append(in.values, '(')
}

func (in *inserter) addValue(c column, value string, present bool) {
	in.values = append(c.appendValue(in.values, value, present), ',')
}

func (in *inserter) endRow() {
	in.values = append(in.withoutLastComma(), "),"...)
	if len(in.values) > insertSize {
		in.flush()
	}
}

func (in *inserter) flush() {
	if len(in.values) > 0 && in.err == nil {
		_, in.err = fmt.Fprintf(in.w, "INSERT INTO %s (%s) VALUES %s;\n", in.table, in.columns, in.withoutLastComma())
	}
	in.values = in.values[:0]
}

func (in *inserter) withoutLastComma() []byte {
	return in.values[:len(in.values)-1]
}
