package sqlconn

import (
	"context"
	"database/sql"
	"strconv"
)

// A Row has values by column name.
type Row map[string]string

// Uint returns the value of a column, or 0 if the value is NULL or no unsigned number.
func (r Row) Uint(column string) uint64 {
	n, _ := strconv.ParseUint(r[column], 10, 64)
	return n
}

// Int returns the value of a column, or 0 if the value is NULL or no number.
func (r Row) Int(column string) int64 {
	n, _ := strconv.ParseInt(r[column], 10, 64)
	return n
}

// Each runs a query and calls visit with each row. A NULL has no entry in its row.
func (c *Conn) Each(ctx context.Context, visit func(Row), query string, args ...any) error {
	rows, err := c.conn.QueryContext(ctx, query, args...)
	if err != nil {
		return err
	}
	defer rows.Close()

	return scanRows(rows, visit)
}

// EachRaw is Each without copies: the values are valid only until visit returns. A NULL is nil. An error from visit
// ends the query.
func (c *Conn) EachRaw(
	ctx context.Context, query string, visit func(columns []string, values []sql.RawBytes) error,
) error {
	rows, err := c.conn.QueryContext(ctx, query)
	if err != nil {
		return err
	}
	defer rows.Close()

	return scan(rows, visit)
}

// scanRows calls visit with each Row of the current result set.
func scanRows(rows *sql.Rows, visit func(Row)) error {
	return scan(rows, func(columns []string, values []sql.NullString) error {
		row := make(Row, len(columns))
		for i, name := range columns {
			if values[i].Valid {
				row[name] = values[i].String
			}
		}

		visit(row)
		return nil
	})
}

// scan calls visit with the values of each row of the current result set. It reuses the slice of values.
func scan[T any](rows *sql.Rows, visit func(columns []string, values []T) error) error {
	columns, err := rows.Columns()
	if err != nil {
		return err
	}

	values := make([]T, len(columns))
	pointers := make([]any, len(columns))
	for i := range values {
		pointers[i] = &values[i]
	}

	for rows.Next() {
		if err := rows.Scan(pointers...); err != nil {
			return err
		}
		if err := visit(columns, values); err != nil {
			return err
		}
	}

	return rows.Err()
}
