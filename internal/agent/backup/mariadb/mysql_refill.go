package mariadb

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// planRefill leaves the tables' names unused until it holds their locks. MySQL can't create a table
// under LOCK TABLES, so each is created under another name, locked and renamed, all without
// logging. The replicas get a CREATE TABLE IF NOT EXISTS.
//
// It never locks InnoDB's tables together with other engines' tables. MySQL would log each INSERT as two
// transactions with one GTID, and a replica would skip the second, with the rows in it.
func (mysqlDialect) planRefill(
	ctx context.Context, c *Conn, l *Load, live []Table, objects []object, keys []foreignKey,
) ([]string, error) {
	var others, innoDB round
	var merges []statement
	for i, t := range l.Tables {
		r := &innoDB
		if t.Engine != "InnoDB" {
			r = &others
		}

		if strings.EqualFold(t.Engine, "MRG_MyISAM") {
			// A MERGE table has no rows, and can't be locked before its parts exist.
			merges = append(merges, exact("CREATE "+l.creates[i]))
		} else if err := r.add(ctx, c, l, i); err != nil {
			return nil, err
		}

		l.Names = append(l.Names, t.Name)
		l.Close = append(l.Close, plain("DROP TABLE IF EXISTS %s", sqlconn.QuoteName(t.Name)))
	}

	// The rename links the tables whose foreign keys refer to the new name, so these tables need locks too.
	for _, k := range keys {
		lock := k.child.quoted() + " WRITE"
		if l.isIncoming(k) && !slices.Contains(innoDB.locks, lock) {
			innoDB.locks = append(innoDB.locks, lock)
		}
	}

	l.Fill = slices.Concat(l.beginFill(live, objects), l.Close, merges, others.statements(), innoDB.statements())

	// InnoDB's round begins by unlocking the other engines' tables.
	if len(innoDB.names) > 0 {
		l.released = others.names
	}

	return nil, nil
}

// A round fills some tables under one LOCK TABLES, and leaves them locked.
type round struct {
	names, locks, renames     []string
	empties, creates, inserts []statement
}

// add adds the table l.Tables[i].
func (r *round) add(ctx context.Context, c *Conn, l *Load, i int) error {
	t := l.Tables[i]
	staged := Table{Database: l.New, Name: t.Name, Type: t.Type}
	empty := sqlconn.QuoteName(fmt.Sprint(markerWaiting, i))

	columns, source, err := c.columns(ctx, staged)
	if err != nil {
		return err
	}

	body := strings.TrimPrefix(l.creates[i], "TABLE "+sqlconn.QuoteName(t.Name))
	r.names = append(r.names, t.Name)
	r.locks = append(r.locks, empty+" WRITE")
	r.renames = append(r.renames, empty+" TO "+sqlconn.QuoteName(t.Name))
	r.empties = append(r.empties, plain("DROP TABLE IF EXISTS %s", empty), exact("CREATE TABLE "+empty+body))
	r.creates = append(r.creates, exact("CREATE TABLE IF NOT EXISTS "+sqlconn.QuoteName(t.Name)+body))

	insert, names := insertInto(t, columns)
	if t.stored() {
		r.locks = append(r.locks, staged.quoted()+" READ")
		r.inserts = append(r.inserts, exact(insert+"SELECT "+names+" FROM "+source))
	}

	return nil
}

// statements returns the round's statements. The replicas get only the last two groups, the creates and the inserts.
func (r *round) statements() []statement {
	if len(r.names) == 0 {
		return nil
	}

	start := []statement{plain("UNLOCK TABLES"), logging(false)}
	lockAndRename := []statement{
		plain("LOCK TABLES %s", strings.Join(r.locks, ", ")),
		plain("RENAME TABLE %s", strings.Join(r.renames, ", ")),
		logging(true),
	}

	return slices.Concat(start, r.empties, lockAndRename, r.creates, r.inserts)
}
