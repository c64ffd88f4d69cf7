package mariadb

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/go-sql-driver/mysql"

	"github.com/drover-lvs/drover/internal/agent/mariadb/topology"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/arbiter"
	"github.com/drover-lvs/drover/internal/net/gtid"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/internal/text/glob"
	"github.com/drover-lvs/drover/test/must"
)

// faults are what can happen to a mock, in the words of a scenario.
var faults = map[string]func(*mock){
	"dies": func(m *mock) {
		m.down = true
		m.dialErr = errors.New("connection refused")
	},
	"is silent":          func(m *mock) { m.dialErr = context.DeadlineExceeded }, // only to Drover
	"has another secret": func(m *mock) { m.dialErr = &mysql.MySQLError{Number: sqlconn.CodeAccessDenied} },
	"is full":            func(m *mock) { m.dialErr = &mysql.MySQLError{Number: sqlconn.CodeTooManyConnections, Message: "full"} },
	"locks the account":  func(m *mock) { m.dialErr = &mysql.MySQLError{Number: 4151, Message: "locked"} },
	"is unused": func(m *mock) {
		m.site.Unused = wire.Unused{{Server: m.Name, Reason: "it is disabled", Advice: "enable it"}}
	},
	"hangs": func(m *mock) { m.hung = true },
	"restarts": func(m *mock) {
		m.down = false
		m.dialErr = nil
		m.Source.Received = m.SlavePos
		m.Writable = false
		m.SemiSync = false
		m.Waiting = false
		m.Witness = false
		m.Acking = false
	},

	"commits":     (*mock).insert,
	"beats":       (*mock).beat,
	"is busy":     func(m *mock) { m.busy = true },
	"runs DELETE": func(m *mock) { m.commit("Query", "DELETE FROM orders") },
	"runs FLUSH":  func(m *mock) { m.commit("Query", "FLUSH PRIVILEGES") },
	"rotates":     func(m *mock) { m.log("Gtid_list", m.History.String()) },
	"purges": func(m *mock) {
		m.logs = nil
		m.expired = true
		m.log("Gtid_list", m.History.String())
	},
	"resets its log": func(m *mock) {
		m.History = nil
		m.Applied = nil
		m.SlavePos = nil
		m.insert()
	},
	"misses an ack": func(m *mock) { m.Waiting = true },
	"gets the ack":  func(m *mock) { m.Waiting = false },
	"stops waiting": func(m *mock) { m.SemiSync = false },
	"goes alone": func(m *mock) {
		m.SemiSync = false
		m.Record.Alone = topology.Alone
		m.beat()
	},
	"plans alone": func(m *mock) {
		m.SemiSync = false
		m.Record.Alone = topology.AlonePlanned
		m.beat()
	},
	"has a stranger": func(m *mock) { m.strangers = result("user", "repl", "host", "192.0.2.9:40000") },
	"counts 2":       failedOver(2),
	"counts 3":       failedOver(3),
	"has no notes":   func(m *mock) { m.Record.Notes = nil },
	"takes over": func(m *mock) {
		m.Source = topology.Source{}
		m.Witness = false
		m.Acking = false
		m.Writable = true
		m.Record = topology.Record{Epoch: m.Record.Epoch + 1, Name: m.Name, ServerID: m.ID, Alone: topology.Alone, Fork: m.History, Notes: m.Record.Notes}
		m.insert()
	},
	"imports a domain": func(m *mock) {
		g := gtid.List{{Domain: 7, Server: 9, Seq: 1}}
		m.History = slices.Concat(m.History, g)
		m.Applied = slices.Concat(m.Applied, g)
	},
	"protects": func(m *mock) {
		m.SemiSync = true
		m.Record.Alone = topology.NotAlone
		m.beat()
	},

	"lags":   func(m *mock) { m.lagging = true },
	"stalls": func(m *mock) { m.stalled = true },
	"catches up": func(m *mock) {
		m.lagging = false
		m.stalled = false
	},
	"stops receiving": func(m *mock) {
		m.Source.IO = "No"
		m.Acking = false
	},
	"stops applying": func(m *mock) { m.Source.Applying = false },
	"breaks": func(m *mock) {
		m.Source.Applying = false
		m.Source.SQLError = "Duplicate entry"
	},
	"detaches": func(m *mock) {
		m.Source = topology.Source{}
		m.Witness = false
		m.Acking = false
	},
	"follows db2": func(m *mock) { m.follow(m.site.mocks[1]) },
	"follows db3": func(m *mock) { m.follow(m.site.mocks[2]) },
	"filters":     func(m *mock) { m.Source.Filter = "shop" },
	"is writable": func(m *mock) { m.Writable = true },
	"is stranded": func(m *mock) {
		m.marked = true
		m.Witness = false
	},
	"is half cloned": func(m *mock) {
		m.Cloning = true
		m.Source = topology.Source{}
		m.Witness = false
	},

	"is new": func(m *mock) {
		m.Record = topology.Record{}
		m.SemiSync = false
		m.Witness = false
	},
	"is unsafe":         func(m *mock) { m.variables["sync_binlog"] = "0" },
	"has server_id 1":   func(m *mock) { m.variables["server_id"] = "1" },
	"is empty":          answers("schema_name name", nil),
	"is locked":         answers("GET_LOCK", result("locked", 0)),
	"is being restored": answers("IS_FREE_LOCK", result("free", 0)),
	"runs 11.8":         answers("@@version", result("version", "11.8.3-MariaDB")),
	"has MEMORY tables": answers("engine='MEMORY'", result("name", "shop.carts")),
	"uses RocksDB":      answers("DISTINCT engine", result("name", "ROCKSDB")),
	"has an event":      answers("FROM mysql.event", result("db", "shop", "name", "nightly", "status", eventEnabled)),

	"may not beat":    answers("master_enabled OR", result("may", 0)),
	"has carts":       hasTable("`a` int"),
	"has other carts": hasTable("`b` int"),
	"differs":         markDiffering(true),
	"may differ":      markDiffering(false),
	"prepares":        answers("XA RECOVER", result("data", "pay")),
	"ends XA":         answers("XA RECOVER", nil),
	"has a routine":   answers("mysql.proc ", result("kind", "function", "db", "shop", "name", "tax")),

	"was killed while loading": killedWhileLoading,

	// These are about the site, not one server.
	"scheduled":    func(m *mock) { m.site.config.VerifyEvery = 15 * time.Second },
	"skip carts":   func(m *mock) { m.site.config.VerifySkip = []glob.Pattern{"*.carts"} },
	"automatic":    func(m *mock) { m.site.automate() },
	"manual again": func(m *mock) { m.site.config.AutoFailover = false },
	"never alone":  func(m *mock) { m.site.config.NeverAlone = true },
	"paused":       func(m *mock) { m.site.machines.Change(func(r *cluster.Roster) { r.Paused = true }) },
	"no quorum":    func(m *mock) { m.site.machines.Server.Down(true) },
	"voted alone":  func(m *mock) { m.site.propose(5, 1, arbiter.Alone) },
	"voted out":    func(m *mock) { m.site.propose(5, 1, arbiter.Replace) },
	"later round":  func(m *mock) { m.site.propose(5, 7, arbiter.Open) },
	"later epoch":  func(m *mock) { m.site.propose(6, 1, arbiter.Open) },

	"hides four positions": func(m *mock) { m.hiddenPositions = 4 },
	"hides five positions": func(m *mock) { m.hiddenPositions = 5 },
}

func answers(query string, rows []sqlconn.Row) func(*mock) {
	return func(m *mock) { m.answers[query] = rows }
}

// inject runs one step of a story: "[SERVER] FAULT", "SERVER FAULT at SQL",
// "SERVER FAULT after TIME" or "SERVER refuses SQL".
func (s *site) inject(step string) {
	m := s.mocks[0]
	if name, rest, _ := strings.Cut(step, " "); s.at(name) != nil {
		m = s.at(name)
		step = rest
	}

	step, statement, triggered := strings.Cut(step, " at ")
	step, delay, delayed := strings.Cut(step, " after ")
	switch fault := faults[step]; {
	case strings.HasPrefix(step, "refuses "):
		m.refuses = strings.TrimPrefix(step, "refuses ")

	case fault == nil:
		s.t.Fatalf("%q is no fault", step)

	case triggered:
		m.triggers[statement] = func() { fault(m) }

	case delayed:
		d, err := time.ParseDuration(delay)
		must.NoError(s.t, err)

		time.AfterFunc(d, func() {
			s.mu.Lock()
			defer s.mu.Unlock()
			fault(m)
		})

	default:
		fault(m)
	}

	s.advance()
}
