package mariadb

import (
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// query answers a SELECT or a SHOW. A query that it does not know finds no rows.
func (m *mock) query(text string) (rows []sqlconn.Row) {
	has := func(part string) bool { return strings.Contains(text, part) }
	switch s, r := m.Source, m.Record; {
	case has("SHOW SLAVE STATUS") && s.Host != "":
		return result("Master_Host", s.Host, "Master_Port", s.Port, "Master_Server_Id", s.ID, "Gtid_IO_Pos", s.Received,
			"Slave_IO_Running", s.IO, "Slave_SQL_Running", when(s.Applying, "Yes"), "Using_Gtid", when(s.ByGTID, "Slave_Pos"),
			"Last_IO_Errno", s.IOErrno, "Last_SQL_Error", s.SQLError, "Replicate_Do_DB", s.Filter,
			"Read_Master_Log_Pos", s.Received.LastSeq(0), "Exec_Master_Log_Pos", m.SlavePos.LastSeq(0))
	case has("@@gtid_binlog_state"):
		m.inspections++
		return result("id", m.ID, "writable", when(m.Writable, "1"), "semi", when(m.SemiSync, "1"), "witness", when(m.Witness, "1"),
			"binlog", m.Applied, "slave", m.SlavePos, "state", m.History, "cloning", when(m.Cloning, "1"))
	case has("SHOW GLOBAL STATUS"):
		return pairs("Variable_name", "Value", sqlconn.Row{
			"Rpl_semi_sync_master_status": when(m.SemiSync, "ON"), "Rpl_semi_sync_master_clients": fmt.Sprint(m.clients()),
			"Rpl_semi_sync_slave_status": when(m.Acking, "ON"), "Rpl_semi_sync_master_wait_sessions": when(m.Waiting, "1"),
		})
	case has("SHOW GLOBAL VARIABLES"):
		return pairs("Variable_name", "Value", m.variables)
	case has("SELECT epoch, alone, ms"):
		m.pings++
		return result("epoch", r.Epoch, "alone", r.Alone, "ms", r.Heartbeat.Milliseconds(), "writable", when(m.Writable, "1"),
			"binlog", m.Applied, "slave", m.SlavePos)
	case has("FROM drover.state"):
		return result("epoch", r.Epoch, "name", r.Name, "server_id", r.ServerID, "alone", r.Alone, "fork", r.Fork, "ms", r.Heartbeat.Milliseconds())
	case has("FROM drover.notes"):
		return append(pairs("name", "value", r.Notes), sqlconn.Row{"name": topology.StrandedNote, "value": when(m.marked, "1")})
	case has("SELECT host FROM"):
		for _, peer := range m.site.mocks {
			rows = append(rows, result("host", peer.Address)...)
		}
	case has("acking FROM"), has("SHOW SLAVE HOSTS"):
		for _, peer := range m.replicas() {
			rows = append(rows, result("user", replicaAccount, "host", peer.Address.String()+":40000", "Server_id", peer.ID, "acking", m.clients())...)
		}
		for _, peer := range m.strangers {
			rows = append(rows, result("user", peer["user"], "host", peer["host"], "acking", m.clients())...)
		}
	case has("SHOW BINARY LOGS"):
		for i := range m.logs {
			rows = append(rows, result("Log_name", i)...)
		}
	case has("SHOW MASTER STATUS"):
		return result("File", len(m.logs)-1, "Position", firstEvent+len(m.logs[len(m.logs)-1]))
	case has("BINLOG_GTID_POS('',") && m.hiddenPositions > 0:
		m.hiddenPositions--
		return nil
	case has("BINLOG_GTID_POS('',"): // of a snapshot
		m.site.dumped = r
		return result("position", m.Applied)
	case has("BINLOG"):
		return m.events(text)
	}

	for part, answer := range m.answers {
		if has(part) {
			return answer
		}
	}

	return rows
}

func (m *mock) events(query string) []sqlconn.Row {
	values := literals(query)
	file := m.logs[values.Uint("0")]
	switch {
	case strings.HasSuffix(query, "LIMIT 1, 1"):
		return file[1:2]
	case strings.HasSuffix(query, "LIMIT 3"):
		return file[:min(3, len(file))]
	}

	file = slices.DeleteFunc(slices.Clone(file), func(event sqlconn.Row) bool { return event.Uint("Pos") < values.Uint("1") })
	if strings.Contains(query, "GTID_POS") {
		return file[:1]
	}

	return file
}

// result returns one row. Its arguments are column names and values in turn.
func result(columns ...any) []sqlconn.Row {
	r := sqlconn.Row{}
	for pair := range slices.Chunk(columns, 2) {
		r[fmt.Sprint(pair[0])] = fmt.Sprint(pair[1])
	}
	return []sqlconn.Row{r}
}

func pairs(key, value string, all map[string]string) (rows []sqlconn.Row) {
	for k, v := range all {
		rows = append(rows, sqlconn.Row{key: k, value: v})
	}
	return rows
}

// when returns word if holds is true, and otherwise "".
func when(holds bool, word string) string {
	if holds {
		return word
	}
	return ""
}
