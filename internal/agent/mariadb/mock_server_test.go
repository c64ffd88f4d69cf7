package mariadb

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
)

// A mock models the replication of one MariaDB server, with the traps of docs/design/database.md. It has one GTID
// domain and no rows.
type mock struct {
	Member
	topology.Facts
	site *site

	relay     topology.Facts  // of its source, as far as it has received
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

	inspections, pings int // that it has answered
	hiddenPositions    int // how many more snapshots have no position
}

func (m *mock) replicas() []*mock {
	return slices.DeleteFunc(slices.Clone(m.site.mocks), func(r *mock) bool {
		return r.down || r.Source.Host != m.Address.String() || r.Source.IO != "Yes"
	})
}

func (m *mock) clients() int {
	return len(m.strangers) + len(slices.DeleteFunc(m.replicas(), func(r *mock) bool { return !r.Acking }))
}

func (m *mock) blocked() bool { return m.hung || m.SemiSync && (m.Waiting || m.clients() == 0) }

func (m *mock) log(kind, info string) {
	if kind == "Gtid_list" || kind == "Format_desc" {
		m.logs = append(m.logs, nil)
	}
	file := &m.logs[len(m.logs)-1]
	*file = append(*file, sqlconn.Row{"Pos": fmt.Sprint(firstEvent + len(*file)), "Event_type": kind, "Info": info, "position": m.Applied.String()})
}

// commit logs a transaction with one event.
func (m *mock) commit(kind, info string) {
	next := gtid.List{{Server: m.ID, Seq: m.Applied.LastSeq(0) + 1}}
	m.log("Gtid", "GTID "+next.String())
	m.log(kind, info)
	m.History = append(next.Lacks(m.History), next...)
	m.Applied = next
}

func (m *mock) beat() {
	m.Record.Heartbeat += beatEvery
	m.beatAt = time.Now()
	m.commit("Table_map", "table_id: 1 (drover.heartbeat)")
}

// insert commits for an application, and tells it so unless the commit waits.
func (m *mock) insert() {
	m.commit("Table_map", "table_id: 2 (shop.orders)")
	m.log("Table_map", "table_id: 3 (shop.items)")
	m.Waiting = m.blocked()
	if !m.Waiting {
		m.site.confirmed = m.Applied[0]
	}
}

func (m *mock) note(name, value string) {
	next := topology.Notes{} // replicas share the old map
	maps.Copy(next, m.Record.Notes)
	next[name] = value
	m.Record.Notes = next
}

// replicate runs both threads until they are idle.
func (m *mock) replicate() {
	p := m.site.at(m.Source.Host)
	switch {
	case m.down || p == nil:
		return
	case m.Source.IO == "No":
	case p.down:
		m.Source.IO = "Connecting"
	case p.expired && m.SlavePos.Behind(p.SlavePos) > 0:
		m.Source.IO = "No"
		m.Source.IOErrno = sqlconn.CodeBinlogGone
	case !m.stalled && m.Source.Received.Behind(p.Applied) > 0:
		m.relay = p.Facts
		m.Source.Received = p.Applied
		p.Waiting = p.Waiting && !m.Acking
		fallthrough
	default:
		m.Source.IO = "Yes"
		m.Source.ID = p.ID
	}

	switch {
	case !m.Source.Applying || m.lagging || m.SlavePos.Behind(m.Source.Received) == 0:
	case m.Source.SQLError == "Duplicate entry":
		m.Source.Applying = false
	case m.SlavePos.Behind(m.Applied) > 0:
		m.Source.Applying = false
		m.Source.SQLError = "out-of-order sequence number"
	default:
		m.History = m.relay.History
		m.Applied = m.relay.Applied
		m.SlavePos = m.relay.Applied
		m.Record = m.relay.Record
		m.Source.SQLError = ""
	}
}

func (m *mock) start(receiver, applier bool) {
	if m.Source.IO == "No" && !m.Source.Applying && m.Source.ByGTID {
		m.Source.Received = m.SlavePos // the relay log is lost
	}

	if receiver && m.Source.IO == "No" {
		m.Source.IO = "Connecting"
		m.Acking = m.Witness
	}

	m.Source.Applying = m.Source.Applying || applier
}

// String returns the server's state as scenarios spell it.
func (m *mock) String() string {
	if m.down {
		return m.Name + " down"
	}

	words := []string{m.Name}
	p := m.site.at(m.Source.Host)

	add := func(word string, holds bool) {
		if holds {
			words = append(words, word)
		}
	}

	primary := p == nil && m.Record.ServerID == m.ID
	if p != nil {
		words = append(words, "follows", p.Name)
	}

	add("primary", primary)
	add("detached", p == nil && !primary)
	add("writable", m.Writable)
	add("semi-sync", m.SemiSync)
	add("waiting", m.Waiting)
	add("alone", primary && m.Record.Alone == topology.Alone)
	add("alone-planned", primary && m.Record.Alone == topology.AlonePlanned)
	add("witness", m.Witness)
	add("io-stopped", p != nil && m.Source.IO == "No")
	add("sql-stopped", p != nil && !m.Source.Applying)
	add("stranded", m.marked)
	add("cloned", m.loaded)
	add("behind", !m.History.Has(m.site.confirmed)) // on a writable primary, that commit is lost

	return strings.Join(words, " ")
}
