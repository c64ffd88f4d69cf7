package backup

import (
	"fmt"
	"net/netip"
	"os"
	"slices"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/test/must"
)

// A director talks to a site's agent.
type director struct {
	*site
	port netip.AddrPort
}

func (d director) ask(key trust.Role, path string, question, answer any) error {
	client := trust.NewClient(trust.KeyFile{Path: d.path(key.FileName()), Role: key}, trust.Agent, d.port, wire.MaxReportSize)
	defer client.Close()

	client.Timeout = time.Minute
	return client.Call(d.t.Context(), path, question, answer)
}

// offer waits until the agent answers.
func (d director) offer() *wire.Offer {
	var r wire.Report
	must.Eventually(d.t, "the agent answers", func() bool { return d.ask(trust.Director, wire.ReportPath, wire.Question{}, &r) == nil })
	return r.Orders
}

func (d director) startAgent(allow string) (stop func(syscall.Signal) string) {
	d.blocks = fmt.Sprintf("directors {\nkey_file %s\nport %d\n%s\n}\n", d.path("agent.key"), d.port.Port(), allow)
	stop = d.agent()
	d.offer()
	return stop
}

func byAnn(id string, r wire.Restore) wire.Request {
	return wire.Request{ID: id, Order: wire.Order{Restore: &r}, Caller: control.Caller{Name: "ann", Role: control.Administrator}}
}

func (d director) send(path string, q any) (reply wire.Reply) {
	d.t.Helper()
	must.NoError(d.t, d.ask(trust.Director, path, q, &reply))
	return reply
}

// finish sends an order again and again, until it has ended.
func (d director) finish(q wire.Request) wire.Record {
	d.t.Helper()

	var reply wire.Reply
	must.Eventually(d.t, "the order ends", func() bool {
		reply = d.send(wire.OrderPath, q)
		return reply.Record.State != wire.Running
	})

	same(d.t, "the error", "", reply.Refusal+reply.Record.Error)
	return reply.Record
}

func TestOrders(t *testing.T) {
	t.Parallel()

	s := newShop(t)
	s.lines = "full never\nincremental never\nverify never\n"
	s.sql("CREATE DATABASE crm; CREATE TABLE crm.people (id INT PRIMARY KEY) SELECT 1 id; " +
		"ALTER TABLE shop.orders ADD FOREIGN KEY (customer) REFERENCES crm.people (id) ON DELETE CASCADE")
	s.run("full")
	s.sql("DELETE FROM shop.orders WHERE id>41")

	_, err := trust.MakeKeys(s.folder)
	must.NoError(t, err)
	d := director{s, freePort()}
	table := byAnn("table", wire.Restore{Database: "shop", Table: "orders"})

	stop := d.startAgent("")
	says(t, d.send(wire.OrderPath, table).Refusal, `add "allow restore_beside"`)
	says(t, s.sh("cat state/agent/refused.jsonl"), `"user":"ann"`)
	stop(syscall.SIGINT)

	const allow = "allow restore_beside restore_over"
	stop = d.startAgent(allow)
	if d.ask(trust.Agent, wire.OrderPath, table, &wire.Reply{}) == nil {
		t.Error("the agent's own key can give orders")
	}

	says(t, d.send(wire.OrderPath, map[string]any{"restore": map[string]any{"database": "shop", "newer": true}}).Refusal, "upgrade it")
	says(t, d.send(wire.PreflightPath, byAnn("", wire.Restore{Database: "typo"})).Refusal, `has no database "typo"`)
	says(t, d.send(wire.PreflightPath, byAnn("", wire.Restore{Database: "shop", Time: time.Now().Add(time.Hour)})).Refusal, "in the future")
	same(t, "orders so far", 0, len(d.offer().Records))

	before := s.dump()
	copied := d.finish(table).Restored.Items[0]
	same(t, "rows of the copy and the live table", "{500 41}", fmt.Sprint(*copied.Rows))
	same(t, "the live data", before, s.dump())
	same(t, "the copy, once its live parents are gone", "500", s.sql("DELETE FROM crm.people; SELECT COUNT(*) FROM "+string(copied.Name)))
	same(t, "audit entries", "1", s.sh(`grep -c '"user":"ann","via":"director `+address+`' state/agent/audit.jsonl`))

	s.sh("echo two > srv/www/index.php")
	copied = d.finish(byAnn("folder", wire.Restore{Folder: s.www})).Restored.Items[0]
	same(t, "the copy and the live file", "one\ntwo", s.sh("cat "+string(copied.Name)+"/index.php srv/www/index.php"))

	// While a backup holds the lock, a preflight answers and an order waits. One that is cut off is not resumed.
	lock, err := os.Open(s.path("state/backup/change.lock"))
	must.NoError(t, err)
	must.NoError(t, syscall.Flock(int(lock.Fd()), syscall.LOCK_EX))

	over := wire.Restore{Folder: s.www, Over: true}
	same(t, "bytes needed", 9, d.send(wire.PreflightPath, byAnn("", over)).Plan.Restore.Needed)

	for signal, want := range map[syscall.Signal]string{syscall.SIGINT: "was stopped", syscall.SIGKILL: "died meanwhile"} {
		q := byAnn(signal.String(), over)
		same(t, "the state", wire.Running, d.send(wire.OrderPath, q).Record.State)
		stop(signal)
		stop = d.startAgent(allow)
		says(t, d.send(wire.OrderPath, q).Record.Error, want)
	}

	must.NoError(t, lock.Close())
	d.finish(byAnn("over", over))
	same(t, "the live file", "one", s.sh("cat srv/www/index.php"))

	says(t, s.drover("restore", "--folder", s.www, "--beside"), "copy-")
	says(t, s.exits(2, "restore", "--all", "--beside"), "--beside needs")
}

func TestFullDiskIsReported(t *testing.T) {
	t.Parallel()

	d := director{newSite(t), freePort()}
	d.mount("srv/www", "1M")
	d.sh("head -c 1M /dev/zero > srv/www/big")

	_, err := trust.MakeKeys(d.folder)
	must.NoError(t, err)
	d.startAgent("")

	must.Eventually(t, "the report names the disk", func() bool {
		var r wire.Report
		must.NoError(t, d.ask(trust.Director, wire.ReportPath, wire.Question{}, &r))
		return slices.ContainsFunc(r.Faults, func(f status.Fault) bool { return f.Code == status.DiskFull && f.Subject == d.www })
	})
}
