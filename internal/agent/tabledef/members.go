package tabledef

import (
	"context"
	"fmt"
	"strings"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// members returns the type of an ENUM or a SET with its members in hexadecimal. To learn a member's bytes, it stores the
// member's number in something of the column's type.
func (t Table) members(ctx context.Context, column, kind string, count int) (string, error) {
	var numbers []string
	for i := range count {
		if kind == "set" {
			numbers = append(numbers, fmt.Sprint(uint64(1)<<i))
		} else {
			numbers = append(numbers, fmt.Sprint(i+1))
		}
	}

	read := t.membersByTable
	if t.NoTemporary {
		read = t.membersByVariable
	}

	all, err := read(ctx, column, numbers)
	return kind + "(X'" + strings.Join(all, "',X'") + "')", err
}

func (t Table) membersByTable(ctx context.Context, column string, numbers []string) (all []string, err error) {
	probe := sqlconn.QuoteName(t.Database, "drover_members")
	err = t.exec(ctx,
		"DROP TEMPORARY TABLE IF EXISTS "+probe,
		"CREATE TEMPORARY TABLE "+probe+" SELECT "+column+" m FROM "+sqlconn.QuoteName(t.Database, t.Name)+" LIMIT 0",
		"INSERT INTO "+probe+" (m) VALUES ("+strings.Join(numbers, "),(")+")")
	if err != nil {
		return nil, err
	}

	rows, err := t.Query(ctx, "SELECT HEX(CAST(m AS BINARY)) bytes FROM "+probe+" ORDER BY m")
	if err != nil {
		return nil, err
	}

	for _, r := range rows {
		all = append(all, r["bytes"])
	}

	return all, t.exec(ctx, "DROP TEMPORARY TABLE "+probe)
}

func (t Table) membersByVariable(ctx context.Context, column string, numbers []string) ([]string, error) {
	var block strings.Builder
	fmt.Fprintf(&block, "BEGIN NOT ATOMIC DECLARE m TYPE OF %s.%s; DECLARE bytes LONGBLOB; ", sqlconn.QuoteName(t.Database, t.Name), column)
	for _, n := range numbers {
		fmt.Fprintf(&block, "SET m=%s; SET bytes=CONCAT_WS(',', bytes, HEX(CAST(m AS BINARY))); ", n)
	}

	r, err := t.row(ctx, block.String()+"SELECT bytes; END")
	return strings.Split(r["bytes"], ","), err
}
