package mariadb

import (
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// answer runs the statements of one request.
func (m *mock) answer(request string) (rows []sqlconn.Row, err error) {
	m.site.mu.Lock()
	defer m.site.mu.Unlock()

	for part, fault := range m.triggers {
		if strings.Contains(request, part) {
			delete(m.triggers, part)
			fault()
		}
	}

	m.site.advance()
	logged := strings.HasPrefix(request, "SET sql_log_bin=1")
	switch {
	case m.down:
		return nil, io.EOF
	case m.refuses != "" && strings.Contains(request, m.refuses), m.Waiting && strings.Contains(request, "read_only=1"):
		return nil, &mysql.MySQLError{Number: sqlconn.CodeLockWait}
	case m.Record.Notes == nil && strings.HasSuffix(request, "FROM drover.notes"):
		return nil, &mysql.MySQLError{Number: sqlconn.CodeNoTable}
	case strings.HasPrefix(request, "SELECT"), strings.HasPrefix(request, "SHOW"), request == "XA RECOVER":
		return m.query(request), nil
	case m.Source.Applying && strings.HasPrefix(request, "CHANGE MASTER"):
		return nil, &mysql.MySQLError{Number: 1198} // ER_SLAVE_MUST_STOP
	case logged && m.blocked():
		return nil, io.EOF // as when the client gives up
	}

	for statement := range strings.SplitSeq(request, ";") {
		m.execute(strings.TrimSpace(statement), logged)
	}

	if logged {
		m.commit("Query", "UPDATE drover.state")
	}

	return nil, nil
}

var (
	literal    = regexp.MustCompile(`'[^']*'|\b\d+\b`)
	assignment = regexp.MustCompile(`GLOBAL (\w+)=('[^']*'|\w+)`)
)

// literals returns the strings and numbers of a statement, under the names "0", "1" and so on.
func literals(statement string) sqlconn.Row {
	all := sqlconn.Row{}
	for i, text := range literal.FindAllString(statement, -1) {
		all[fmt.Sprint(i)] = strings.NewReplacer(`\\`, `\`, `\`, "").Replace(strings.Trim(text, "'"))
	}
	return all
}

// execute ignores the statements that don't affect replication.
func (m *mock) execute(statement string, logged bool) {
	has := func(part string) bool { return strings.Contains(statement, part) }
	switch values := literals(statement); {
	case has("SET GLOBAL"):
		for _, found := range assignment.FindAllStringSubmatch(statement, -1) {
			m.assign(found[1], strings.Trim(found[2], "'"))
		}
	case has("START SLAVE"):
		m.start(!has("SQL_THREAD"), !has("IO_THREAD"))
	case has("STOP SLAVE"):
		m.Source.Applying = m.Source.Applying && has("IO_THREAD")
		if !has("SQL_THREAD") {
			m.Source.IO = "No"
			m.Acking = false
		}
	case has("RESET SLAVE"):
		m.Source = topology.Source{}
	case has("master_use_gtid=no"):
		m.Source.ByGTID = false
	case has("CHANGE MASTER TO master_password"): // START SLAVE drops the relay log
	case has("CHANGE MASTER"):
		m.Source = topology.Source{Host: values["0"], Port: int(values.Uint("1")), IO: "No", ByGTID: true}
	case has("RESET MASTER"):
		m.History = nil
		m.Applied = nil
		m.logs = [][]sqlconn.Row{nil}
	case has("REPLACE INTO drover.state"):
		r := &m.Record
		r.Epoch = values.Uint("2")
		r.Name = values["3"]
		r.ServerID = uint32(values.Uint("4"))
		r.Alone = topology.AloneMode(values.Uint("5"))
		r.Fork = set(m.site.t, values["6"])
	case has("UPDATE drover.state"):
		m.Record.Alone = topology.AloneMode(values.Uint("0"))
	case has("'stranded'") && !logged:
		m.marked = has("REPLACE")
	case has("CREATE TABLE IF NOT EXISTS drover.notes") && m.Record.Notes == nil:
		m.Record.Notes = topology.Notes{}
	case has("INTO drover.notes") && m.Record.Notes != nil, has("DELETE FROM drover.notes"):
		m.note(values["0"], values["1"])
	case has(session.CloningMark):
		m.Cloning = has("CREATE")
	case has("DROP DATABASE"):
		m.Record = m.site.dumped
		m.marked = false
		m.loaded = true
	}
}

func (m *mock) assign(variable, value string) {
	on := value == "1"
	switch variable {
	case "read_only":
		m.Writable = !on
	case "rpl_semi_sync_master_enabled":
		m.SemiSync = on
		m.Waiting = on && m.Waiting
	case "rpl_semi_sync_slave_enabled":
		m.Witness = on
	case "gtid_slave_pos":
		m.SlavePos = set(m.site.t, value)
	case "gtid_binlog_state":
		m.History = set(m.site.t, value)
		m.Applied = gtid.Farthest(m.History)
		m.log("Gtid_list", value)
	}
}
