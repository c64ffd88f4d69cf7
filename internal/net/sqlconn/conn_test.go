package sqlconn_test

import (
	"bytes"
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"math"
	"net"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/go-sql-driver/mysql"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/net/sqlconn/sqltest"
	"github.com/drover-lvs/drover/test/must"
)

// dial connects to a mock server, which answers an unknown query with the query's own text.
func dial(t *testing.T, options sqlconn.Options) *sqlconn.Conn {
	answer := func(query string) ([]sqlconn.Row, error) {
		switch query {
		case "DO 0": // the login
			return nil, nil
		case "SELECT @@max_allowed_packet":
			return []sqlconn.Row{{"bytes": "1024"}}, nil
		case "SELECT values":
			return []sqlconn.Row{{"Value": "a\x00\xff"}, {"Value": ""}, {"Value": sqltest.Null}}, nil
		case "SELECT missing":
			return nil, &mysql.MySQLError{Number: sqlconn.CodeNoTable}
		case "SELECT crash":
			return nil, io.EOF
		}

		return []sqlconn.Row{{"query": query}}, nil
	}

	mysql.RegisterDialContext("mock", func(context.Context, string) (net.Conn, error) {
		client, server := net.Pipe()
		go sqltest.Serve(server, new(atomic.Int32), answer)
		return client, nil
	})
	t.Cleanup(func() { mysql.DeregisterDialContext("mock") })

	conn, err := sqlconn.Dial(t.Context(), sqlconn.Login{Network: "mock", Address: "db1"}, options)
	must.NoError(t, err)
	t.Cleanup(func() { conn.Close() })

	return conn
}

func wantEqual[T any](t *testing.T, want, got T) {
	t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestNullDiffersFromEmpty(t *testing.T) {
	conn := dial(t, sqlconn.Options{})

	var rows []sqlconn.Row
	must.NoError(t, conn.Each(t.Context(), func(r sqlconn.Row) { rows = append(rows, r) }, "SELECT values"))
	wantEqual(t, []sqlconn.Row{{"Value": "a\x00\xff"}, {"Value": ""}, {}}, rows)

	var raw [][]byte
	must.NoError(t, conn.EachRaw(t.Context(), "SELECT values", func(_ []string, values []sql.RawBytes) error {
		raw = append(raw, bytes.Clone(values[0]))
		return nil
	}))
	wantEqual(t, [][]byte{[]byte("a\x00\xff"), {}, nil}, raw)
}

func TestVisitorEndsTheQuery(t *testing.T) {
	conn := dial(t, sqlconn.Options{})

	visits := 0
	err := conn.EachRaw(t.Context(), "SELECT values", func([]string, []sql.RawBytes) error {
		visits++
		return io.ErrShortWrite
	})
	if !errors.Is(err, io.ErrShortWrite) || visits != 1 {
		t.Errorf("got %v after %d rows", err, visits)
	}

	must.NoError(t, conn.Ping(t.Context()))
}

func TestQueryAllStopsAtAnError(t *testing.T) {
	results := dial(t, sqlconn.Options{MultiStatements: true}).QueryAll(t.Context(), []sqlconn.Query{
		{Text: "SELECT ?", Args: []any{"it's"}},
		{Text: "SELECT missing"},
		{Text: "SELECT values"},
	})
	if len(results) != 2 || !sqlconn.IsMissingTable(results[1].Err) {
		t.Fatalf("got %v", results)
	}

	wantEqual(t, sqlconn.Result{Rows: []sqlconn.Row{{"query": `SELECT 'it\'s'`}}}, results[0])
}

func TestServerPacketLimit(t *testing.T) {
	long := "SELECT " + strings.Repeat("1", 2000)
	must.NoError(t, dial(t, sqlconn.Options{}).Exec(t.Context(), long))

	err := dial(t, sqlconn.Options{ServerPacketLimit: true}).Exec(t.Context(), long)
	if !errors.Is(err, mysql.ErrPktTooLarge) {
		t.Errorf("got %v, want %v", err, mysql.ErrPktTooLarge)
	}
}

func TestLostConnectionStaysLost(t *testing.T) {
	conn := dial(t, sqlconn.Options{})

	err := fmt.Errorf("wrapped: %w", conn.Exec(t.Context(), "SELECT missing"))
	if !sqlconn.IsServerError(err) || sqlconn.IsLost(err) || sqlconn.IsDenied(err) {
		t.Errorf("misjudged the response %v", err)
	}

	err = conn.Exec(t.Context(), "SELECT crash")
	if sqlconn.IsServerError(err) || !sqlconn.IsLost(err) {
		t.Errorf("misjudged the crash: %v", err)
	}

	if conn.Ping(t.Context()) == nil {
		t.Error("it has reconnected")
	}
}

func TestNumbers(t *testing.T) {
	r := sqlconn.Row{"large": "18446744073709551615", "negative": "-1"}
	wantEqual(t, []uint64{math.MaxUint64, 0, 0}, []uint64{r.Uint("large"), r.Uint("negative"), r.Uint("null")})
	wantEqual(t, []int64{math.MaxInt64, -1, 0}, []int64{r.Int("large"), r.Int("negative"), r.Int("null")})
}

func TestQuoting(t *testing.T) {
	wantEqual(t, "`a.b`", sqlconn.QuoteName("a.b"))
	wantEqual(t, "`a``b`.`c\\'`", sqlconn.QuoteName("a`b", `c\'`))
	wantEqual(t, `'a\\\'"'`, sqlconn.QuoteString(`a\'"`))
}
