package mariadb

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/net/sqlconn/sqltest"
	"github.com/drover-lvs/drover/test/must"
)

func TestDropPartial(t *testing.T) {
	const idle, busy = "Replica has read all relay log; waiting for more updates", "Waiting for dependent transaction to commit"
	for _, test := range []struct {
		name, io, sql, state, executed string
		lag                            int // whole transactions; it applies one for each query
		want                           bool
	}{
		{"partial", "No", "Yes", idle, "4", 0, true},
		{"reconnecting", "Connecting", "Yes", idle, "4", 0, true},
		{"workers finish", "No", "Yes", idle, "4", 2, true},
		{"the partial one waits for a worker", "No", "Yes", busy, "4", 2, true},
		{"nearly there", "No", "Yes", busy, "4", 8, true},
		{"far behind", "No", "Yes", busy, "4", 20, false},
		{"connected", "Yes", "Yes", idle, "4", 0, false},
		{"stopped", "No", "No", "", "4", 0, false},
		{"all applied", "No", "Yes", idle, "9", 0, false},
	} {
		t.Run(test.name, func(t *testing.T) {
			var killed atomic.Bool
			s := answering(t, func(query string) []sqlconn.Row {
				switch {
				case query == "SHOW REPLICA STATUS":
					return []sqlconn.Row{{
						"Replica_IO_Running": test.io, "Replica_SQL_Running": test.sql, "Replica_SQL_Running_State": test.state,
						"Read_Source_Log_Pos": "9", "Exec_Source_Log_Pos": test.executed,
					}}
				case query == "STOP REPLICA IO_THREAD":
					test.io = "No"
				case strings.Contains(query, "GTID_SUBTRACT") && test.lag > 0:
					test.lag--
					return []sqlconn.Row{{"rest": fmt.Sprint("3e11fa47-71ca-11e1-9e33-c80aa9429562:1-", test.lag+1), "workers": "4"}}
				case strings.HasPrefix(query, "SELECT"):
					return []sqlconn.Row{{"version": "8.4.2", "id": "7"}}
				case query == "KILL 7":
					test.sql = "No"
					if test.lag > 0 || test.io != "No" {
						t.Error("KILL may hit a whole transaction")
					}
					killed.Store(true)
				}

				return nil
			})

			must.NoError(t, s.dialect.dropPartial(t.Context(), s))
			if killed.Load() != test.want {
				t.Errorf("killed: %t, want %t", killed.Load(), test.want)
			}
		})
	}
}

// answering returns a server whose queries go to answer.
func answering(t *testing.T, answer func(query string) []sqlconn.Row) *server {
	listener := must.Get(net.Listen("unix", filepath.Join(t.TempDir(), "s")))
	defer listener.Close()

	go func() {
		if conn, err := listener.Accept(); err == nil {
			sqltest.Serve(conn, new(atomic.Int32), func(query string) ([]sqlconn.Row, error) { return answer(query), nil })
		}
	}()

	s := must.Get(session.Dial(t.Context(), "unix", listener.Addr().String(), "root", ""))
	t.Cleanup(s.Close)

	return &server{Session: s, dialect: chooseDialect(s.Version.Flavor)}
}
