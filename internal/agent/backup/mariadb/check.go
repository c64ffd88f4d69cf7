package mariadb

import (
	"context"
	"fmt"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// checkServer returns an error if the live server's settings would alter or reject a table or stored function of the
// database being restored (l).
func (t *Transfer) checkServer(ctx context.Context, from *Conn, l *Load) error {
	r, err := t.Live.row(ctx, "SELECT @@lower_case_table_names lower, "+
		"@@log_bin AND NOT @@log_bin_trust_function_creators wary")
	if err != nil {
		return err
	}

	for _, table := range l.Tables {
		if r["lower"] == "1" && table.String() != strings.ToLower(table.String()) {
			return fmt.Errorf("this server has lower_case_table_names=1, so it can't have table %q: restore with --into", table)
		}
	}

	acceptsAnyFunction := r["wary"] == "0"
	restoresFunctions := l.Table == "" && !t.Beside
	if acceptsAnyFunction || !restoresFunctions {
		return nil
	}

	function, err := from.row(ctx, `SELECT routine_name name FROM information_schema.routines WHERE routine_type='FUNCTION' AND is_deterministic='NO'
		AND sql_data_access IN ('CONTAINS SQL', 'MODIFIES SQL DATA') AND BINARY routine_schema=`+sqlconn.QuoteString(l.Database))
	if function != nil {
		return fmt.Errorf("this server would refuse function %q, which is not DETERMINISTIC: set log_bin_trust_function_creators=1 on it and on its replicas",
			l.Database+"."+function["name"])
	}

	return err
}

// checkRoom returns an error if a restore that refills the tables in place (Refilled) would run out
// of space half-way. The rows need room in the new tables, in the binary log and in its cache.
func (l *Load) checkRoom(ctx context.Context, from, c *Conn) error {
	r, err := c.row(ctx, "SELECT @@datadir data, "+
		"LEAST(@@max_binlog_cache_size, @@max_binlog_stmt_cache_size, 1<<62) cache")
	if err != nil {
		return err
	}

	var total, largest int64
	for _, t := range l.Tables {
		size, err := from.loggedSize(ctx, t)
		if err != nil {
			return fmt.Errorf("measure table %q: %w", t, err)
		}

		total += size
		largest = max(largest, size)
	}

	if largest > r.Int("cache") {
		return fmt.Errorf("a table of %q is logged in one transaction: raise max_binlog_cache_size and max_binlog_stmt_cache_size to %d",
			l.Database, largest)
	}

	var fs unix.Statfs_t
	if err := unix.Statfs(r["data"], &fs); err != nil {
		return fmt.Errorf("read the free space of %s: %w", r["data"], err)
	}

	needed := 3*total + largest
	free := int64(fs.Bavail) * fs.Frsize
	if needed > free {
		return fmt.Errorf("filling the tables of %q takes about %d MiB in %s, and %d are free: make room",
			l.Database, needed>>20+1, r["data"], free>>20)
	}

	return nil
}

// loggedSize estimates the bytes that a table's rows take in a binary log, on the high side.
func (c *Conn) loggedSize(ctx context.Context, t Table) (int64, error) {
	columns, source, err := c.columns(ctx, t)
	if err != nil || !t.stored() {
		return 0, err
	}

	lengths := []string{"2"}
	for _, col := range columns {
		lengths = append(lengths, "IFNULL(LENGTH("+col.name+"),0)+8")
	}

	r, err := c.row(ctx, "SELECT SUM("+strings.Join(lengths, "+")+") bytes FROM "+source)
	return r.Int("bytes"), err
}
