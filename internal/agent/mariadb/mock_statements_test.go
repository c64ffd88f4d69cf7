package mariadb

import (
	"fmt"
	"io"
	"regexp"
	"strings"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/agent/mariadb/session"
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
	case m.refuses != "" && strings.Contains(request, m.refuses), m.waiting && strings.Contains(request, "read_only=1"):
		return nil, &mysql.MySQLError{Number: sqlconn.CodeLockWait}
	case m.record.notes == nil && strings.HasSuffix(request, "FROM drover.notes"):
		return nil, &mysql.MySQLError{Number: sqlconn.CodeNoTable}
	case strings.HasPrefix(request, "SELECT"), strings.HasPrefix(request, "SHOW"), request == "XA RECOVER":
		return m.query(request), nil
	case m.source.applying && strings.HasPrefix(request, "CHANGE MASTER"):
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
		if m.source.applying = m.source.applying && has("IO_THREAD"); !has("SQL_THREAD") {
			m.source.io, m.acking = "No", false
		}
	case has("RESET SLAVE"):
		m.source = source{}
	case has("master_use_gtid=no"):
		m.source.byGTID = false
	case has("CHANGE MASTER TO master_password"): // START SLAVE drops the relay log
	case has("CHANGE MASTER"):
		m.source = source{host: values["0"], port: int(values.Uint("1")), io: "No", byGTID: true}
	case has("RESET MASTER"):
		m.history, m.applied, m.logs = nil, nil, [][]sqlconn.Row{nil}
	case has("REPLACE INTO drover.state"):
		r := &m.record
		r.epoch, r.name, r.serverID = values.Uint("2"), values["3"], uint32(values.Uint("4"))
		r.alone, r.fork = aloneMode(values.Uint("5")), set(m.site.t, values["6"])
	case has("UPDATE drover.state"):
		m.record.alone = aloneMode(values.Uint("0"))
	case has("'stranded'") && !logged:
		m.marked = has("REPLACE")
	case has("CREATE TABLE IF NOT EXISTS drover.notes") && m.record.notes == nil:
		m.record.notes = notes{}
	case has("INTO drover.notes") && m.record.notes != nil, has("DELETE FROM drover.notes"):
		m.note(values["0"], values["1"])
	case has(session.CloningMark):
		m.cloning = has("CREATE")
	case has("DROP DATABASE"):
		m.record, m.marked, m.loaded = m.site.dumped, false, true
	}
}

func (m *mock) assign(variable, value string) {
	switch on := value == "1"; variable {
	case "read_only":
		m.writable = !on
	case "rpl_semi_sync_master_enabled":
		m.semiSync, m.waiting = on, on && m.waiting
	case "rpl_semi_sync_slave_enabled":
		m.witness = on
	case "gtid_slave_pos":
		m.slavePos = set(m.site.t, value)
	case "gtid_binlog_state":
		m.history = set(m.site.t, value)
		m.applied = gtid.Farthest(m.history)
		m.log("Gtid_list", value)
	}
}
