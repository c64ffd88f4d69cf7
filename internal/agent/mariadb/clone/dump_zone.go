package clone

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/net/flavor"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

const utc = "+00:00"

// writeInZone writes a table's rows in the time zone in which a load computes their generated
// columns as they are stored.
func (s *Server) writeInZone(ctx context.Context, w io.Writer, table sqlconn.Row, exact bool) error {
	zone, err := s.findZone(ctx, table)
	switch {
	case err != nil:
		return err
	case zone == "" && exact:
		return errors.New("its STORED columns were computed in several time zones, and a copy would change them: make them VIRTUAL, or see verify_skip")
	case zone == "", zone == utc:
		return s.writeRows(ctx, w, table, exact)
	}

	enter := func(zone string) error {
		_, err := fmt.Fprintf(w, "SET time_zone=_utf8mb4 x'%x';\n", zone)
		return errors.Join(err, s.Exec(ctx, "SET time_zone=?", zone))
	}

	// Both the dump and this session return to UTC, also after an error.
	enterErr := enter(zone)
	writeErr := s.writeRows(ctx, w, table, exact)
	leaveErr := enter(utc)

	return cmp.Or(enterErr, writeErr, leaveErr)
}

// findZone returns the time zone in which a table's stored columns match their formulas, or "" if no zone fits. It
// tries UTC, the server's zone, and then each offset.
func (s *Server) findZone(ctx context.Context, table sqlconn.Row) (found string, err error) {
	var columns []sqlconn.Row
	err = s.Each(ctx, func(r sqlconn.Row) { columns = append(columns, r) },
		`SELECT column_name name, data_type type, extra extra, generation_expression formula,
		@@global.time_zone zone FROM information_schema.columns WHERE table_schema=? AND table_name=?`, table["db"], table["name"])

	tests := zoneTests(columns, s.Version.Flavor == flavor.MySQL)
	if tests == "" {
		return utc, err
	}
	defer func() { err = errors.Join(err, s.Exec(ctx, "SET time_zone=?", utc)) }()

	zones := []string{utc, columns[0]["zone"]}
	for offset := -12 * 3600; offset <= 13*3600; offset += 1800 {
		zones = append(zones, time.Time{}.In(time.FixedZone("", offset)).Format("-07:00"))
	}

	for _, zone := range zones {
		fits := true
		err := errors.Join(s.Exec(ctx, "SET time_zone=?", zone),
			s.Each(ctx, func(sqlconn.Row) { fits = false },
				"SELECT 1 FROM "+tableName(table)+" WHERE NOT ("+tests+") LIMIT 1"))
		if fits || err != nil {
			return zone, err
		}
	}

	return "", nil
}

// zoneTests returns the condition that the stored columns which may depend on the time zone are as their formulas say.
func zoneTests(columns []sqlconn.Row, escaped bool) string {
	var tests []string
	for _, c := range columns {
		formula := c["formula"]
		if escaped {
			formula = strings.NewReplacer(`\'`, `'`, `\\`, `\`).Replace(formula)
		}

		// A rounded fraction would fit in no zone.
		isFraction := slices.Contains([]string{"float", "double", "decimal"}, c["type"])
		isStored := strings.Contains(c["extra"], "STORED")
		if !isStored || isFraction || !dependsOnZone(formula, columns) {
			continue
		}

		if c["type"] == "date" {
			formula = "DATE(" + formula + ")"
		}
		tests = append(tests, sqlconn.QuoteName(c["name"])+" <=> ("+formula+")")
	}

	return strings.Join(tests, " AND ")
}

// dependsOnZone reports whether a formula over the columns may give another result in another time zone.
func dependsOnZone(formula string, columns []sqlconn.Row) bool {
	readsTimestamp := slices.ContainsFunc(columns, func(c sqlconn.Row) bool {
		return c["type"] == "timestamp" && strings.Contains(formula, sqlconn.QuoteName(c["name"]))
	})
	return readsTimestamp || strings.Contains(formula, "from_unixtime(")
}
