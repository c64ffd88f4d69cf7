package mariadb

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A mock models the replication of one MariaDB server, with the traps of docs/design/database.md. It has one GTID
// domain and no rows.
type mock struct {
	Member
	facts
	site *site

	relay     facts           // of its source, as far as it has received
	logs      [][]sqlconn.Row // binary logs, named by their index; they have only its own transactions
	variables sqlconn.Row
	strangers []sqlconn.Row            // semi-sync replicas outside the cluster, as the process list shows them
	answers   map[string][]sqlconn.Row // by a part of the query
	triggers  map[string]func()        // each runs once, before the first request that contains its key
	refuses   string                   // a part of the statements that fail
	dialErr   error
	beatAt    time.Time

	down             bool
	hung             bool // it answers, but finishes no commit
	busy             bool // applications commit between any two requests
	lagging, stalled bool // its SQL thread, or its IO thread, makes no progress
	expired          bool // its old binary logs are purged
	marked, loaded   bool // it has the note stranded; it has loaded a dump
}

func (m *mock) replicas() []*mock {
	return slices.DeleteFunc(slices.Clone(m.site.mocks), func(r *mock) bool {
		return r.down || r.source.host != m.Address.String() || r.source.io != "Yes"
	})
}

func (m *mock) clients() int {
	return len(m.strangers) + len(slices.DeleteFunc(m.replicas(), func(r *mock) bool { return !r.acking }))
}

func (m *mock) blocked() bool { return m.hung || m.semiSync && (m.waiting || m.clients() == 0) }

func (m *mock) log(kind, info string) {
	if kind == "Gtid_list" || kind == "Format_desc" {
		m.logs = append(m.logs, nil)
	}
	file := &m.logs[len(m.logs)-1]
	*file = append(*file, sqlconn.Row{"Pos": fmt.Sprint(firstEvent + len(*file)), "Event_type": kind, "Info": info, "position": m.applied.String()})
}

// commit logs a transaction with one event.
func (m *mock) commit(kind, info string) {
	next := gtid.List{{Server: m.id, Seq: m.applied.LastSeq(0) + 1}}
	m.log("Gtid", "GTID "+next.String())
	m.log(kind, info)
	m.history, m.applied = append(next.Lacks(m.history), next...), next
}

func (m *mock) beat() {
	m.record.heartbeat, m.beatAt = m.record.heartbeat+beatEvery, time.Now()
	m.commit("Table_map", "table_id: 1 (drover.heartbeat)")
}

// insert commits for an application, and tells it so unless the commit waits.
func (m *mock) insert() {
	m.commit("Table_map", "table_id: 2 (shop.orders)")
	m.log("Table_map", "table_id: 3 (shop.items)")
	if m.waiting = m.blocked(); !m.waiting {
		m.site.confirmed = m.applied[0]
	}
}

func (m *mock) note(name, value string) {
	next := notes{} // replicas share the old map
	maps.Copy(next, m.record.notes)
	next[name] = value
	m.record.notes = next
}

// replicate runs both threads until they are idle.
func (m *mock) replicate() {
	p := m.site.at(m.source.host)
	switch {
	case m.down || p == nil:
		return
	case m.source.io == "No":
	case p.down:
		m.source.io = "Connecting"
	case p.expired && m.slavePos.Behind(p.slavePos) > 0:
		m.source.io, m.source.ioErrno = "No", sqlconn.CodeBinlogGone
	case !m.stalled && m.source.received.Behind(p.applied) > 0:
		m.relay, m.source.received, p.waiting = p.facts, p.applied, p.waiting && !m.acking
		fallthrough
	default:
		m.source.io, m.source.id = "Yes", p.id
	}
	switch {
	case !m.source.applying || m.lagging || m.slavePos.Behind(m.source.received) == 0:
	case m.source.sqlError == "Duplicate entry":
		m.source.applying = false
	case m.slavePos.Behind(m.applied) > 0:
		m.source.applying, m.source.sqlError = false, "out-of-order sequence number"
	default:
		m.history, m.applied, m.slavePos, m.record, m.source.sqlError = m.relay.history, m.relay.applied, m.relay.applied, m.relay.record, ""
	}
}

func (m *mock) start(receiver, applier bool) {
	if m.source.io == "No" && !m.source.applying && m.source.byGTID {
		m.source.received = m.slavePos // the relay log is lost
	}
	if receiver && m.source.io == "No" {
		m.source.io, m.acking = "Connecting", m.witness
	}
	m.source.applying = m.source.applying || applier
}

// String returns the server's state as scenarios spell it.
func (m *mock) String() string {
	if m.down {
		return m.Name + " down"
	}
	words, p := []string{m.Name}, m.site.at(m.source.host)
	add := func(word string, holds bool) {
		if holds {
			words = append(words, word)
		}
	}
	primary := p == nil && m.record.serverID == m.id
	if p != nil {
		words = append(words, "follows", p.Name)
	}
	add("primary", primary)
	add("detached", p == nil && !primary)
	add("writable", m.writable)
	add("semi-sync", m.semiSync)
	add("waiting", m.waiting)
	add("alone", primary && m.record.alone == alone)
	add("alone-planned", primary && m.record.alone == alonePlanned)
	add("witness", m.witness)
	add("io-stopped", p != nil && m.source.io == "No")
	add("sql-stopped", p != nil && !m.source.applying)
	add("stranded", m.marked)
	add("cloned", m.loaded)
	add("behind", !m.history.Has(m.site.confirmed)) // on a writable primary, that commit is lost
	return strings.Join(words, " ")
}
