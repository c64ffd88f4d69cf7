package compare

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A mockSession answers queries by their beginning, and fails all others with its error number.
type mockSession struct {
	Session
	answers map[string][]sqlconn.Row
	number  uint16
}

func (m mockSession) Query(_ context.Context, query string, _ ...any) ([]sqlconn.Row, error) {
	for start, rows := range m.answers {
		if strings.HasPrefix(query, start) {
			return rows, nil
		}
	}
	return nil, &mysql.MySQLError{Number: m.number}
}

func TestUnopenedMemoryTable(t *testing.T) {
	filled := mockSession{answers: map[string][]sqlconn.Row{"SELECT 1": {{}}}}
	for _, c := range []struct {
		name    string
		primary mockSession
		replica sqlconn.Row
		lag     error
		want    string // replicas left to read, differences, unchecked tables
	}{
		{"in the cache", filled, sqlconn.Row{"Table": "t"}, nil, "1 0 0"},
		{"closed again", filled, sqlconn.Row{"opened": "1", "known": "1"}, nil, "1 0 0"},
		{"never opened", filled, sqlconn.Row{"known": "1"}, nil, "0 1 0"},
		{"no performance_schema", filled, sqlconn.Row{}, nil, "0 0 1"},
		{"the replica lags", filled, sqlconn.Row{"known": "1"}, ErrLagging, "0 0 0"},
		{"empty on the primary", mockSession{answers: map[string][]sqlconn.Row{"SELECT 1": nil}}, sqlconn.Row{"known": "1"}, nil, "0 0 0"},
		{"only on the replica", mockSession{number: sqlconn.CodeNoTable}, sqlconn.Row{}, nil, "1 0 0"},
	} {
		r := &Replica{
			Session: mockSession{answers: map[string][]sqlconn.Row{"SHOW OPEN": {c.replica}, "SELECT MAX": {c.replica}}},
			CatchUp: func(context.Context, time.Duration) error { return c.lag },
		}

		left, err := (&Live{Primary: c.primary}).compareUnopened(t.Context(), Object{KindTable, "d", "t"}, []*Replica{r})
		if got := fmt.Sprint(len(left), len(r.Differences), len(r.Unchecked)); got != c.want || err != nil {
			t.Errorf("%s: got %s (%v), want %s", c.name, got, err, c.want)
		}
	}
}
