package mariadb

import (
	"context"
	"database/sql"
	"strings"

	"github.com/drover-lvs/drover/internal/backup/tool"
)

// batch is about the size of one INSERT: small transactions keep replicas close.
const batch = 512 << 10

// copyTable creates a table in the current database of to, and copies its rows. mariadb-dump would round FLOAT columns.
func copyTable(ctx context.Context, from, to *Conn, t Table, count tool.Counter) error {
	shown, err := from.row(ctx, "SHOW CREATE TABLE "+t.quoted())
	if err != nil {
		return err
	}
	if err := to.exec(ctx, shown["create table"]); err != nil || !t.stored() {
		return err
	}
	columns, source, err := from.columns(ctx, t)
	if err != nil {
		return err
	}
	var names, reads []string
	for _, c := range columns {
		names, reads = append(names, c.name), append(reads, c.read)
	}
	insert := "INSERT INTO " + quote(t.Name) + " (" + strings.Join(names, ",") + ") VALUES "
	if t.Type == "SYSTEM VERSIONED" {
		insert = "SET STATEMENT system_versioning_insert_history=1 FOR " + insert
	}
	var rows []string
	size := 0
	flush := func() error {
		if len(rows) == 0 {
			return nil
		}
		err := to.exec(ctx, insert+strings.Join(rows, ","))
		count(int64(len(rows)))
		rows, size = rows[:0], 0
		return err
	}
	err = from.each(ctx, "SELECT "+strings.Join(reads, ",")+" FROM "+source, func(_ []string, values []sql.RawBytes) (err error) {
		text := tuple(columns, values)
		if size+len(text) > batch {
			err = flush()
		}
		rows, size = append(rows, text), size+len(text)
		return err
	})
	if err != nil {
		return err
	}
	return flush()
}

func tuple(columns []column, values []sql.RawBytes) string {
	texts := make([]string, len(values))
	for i, v := range values {
		switch {
		case v == nil:
			texts[i] = "NULL"
		case columns[i].binary:
			texts[i] = "_binary" + literal(string(v))
		default:
			texts[i] = literal(string(v))
		}
	}
	return "(" + strings.Join(texts, ",") + ")"
}
