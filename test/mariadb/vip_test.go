package mariadb_test

import (
	"io"
	"net"
	"net/netip"
	"strings"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
)

// leads waits until a VIP leads to a server, for clients on every database server too.
func (s *site) leads(vip netip.Addr, to *node) {
	s.t.Helper()

	s.awaitPool(vip, to.name)

	for _, host := range append([]string{lab.Client}, lab.Servers[:s.servers]...) {
		db := s.through(host, vip)
		db.SetMaxIdleConns(0)
		s.await(host+" to reach "+to.name+" through "+vip.String(), func() bool {
			var socket string
			return db.QueryRow("SELECT @@socket").Scan(&socket) == nil && socket == to.path("socket")
		})
	}
}

// fromOnePort connects to the writer VIP, always from the same port, and returns the director's entry for it.
// A client with many short connections reuses ports while the director still remembers their server.
func (s *site) fromOnePort() string {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{Port: 20000}, Control: func(_, _ string, c syscall.RawConn) error {
		return c.Control(func(fd uintptr) { _ = syscall.SetsockoptInt(int(fd), syscall.SOL_SOCKET, syscall.SO_REUSEADDR, 1) })
	}}
	s.must(s.lab.Do(lab.Client, func() error {
		conn, err := dialer.Dial("tcp", netip.AddrPortFrom(s.writer, 3306).String())
		if err != nil {
			return err
		}
		defer conn.Close()

		_ = conn.(*net.TCPConn).CloseWrite()
		_, err = io.ReadAll(conn)
		return err
	}))

	return s.in(lab.Director, "sh", "-c", "ipvsadm -Lnc | grep :20000")
}

func TestVIPs(t *testing.T) {
	t.Parallel()

	s := newSite(t, options{servers: 2})
	db1, db2 := s.nodes[0], s.nodes[1]

	for _, n := range s.nodes { // the VIPs need no ARP settings, and pass a strict reverse path filter
		s.in(n.host, "sysctl", "net.ipv4.conf.all.arp_ignore=0", "net.ipv4.conf.all.arp_announce=0", "net.ipv4.conf.all.rp_filter=1")
	}

	s.leads(s.writer, db1)
	s.leads(s.reader, db2)

	s.await("the servers with the other role to stand by, which is no problem", func() bool {
		status := s.in(lab.Director, "drover", "status")
		return strings.Count(status, "stands by") == 2 && strings.HasPrefix(status, "All is well")
	})

	t.Log("the primary takes the reads of a disabled replica")
	s.in(lab.Director, "drover", "server", "disable", db2.addr.String())
	s.leads(s.reader, db1)
	s.in(lab.Director, "drover", "server", "enable", db2.addr.String())
	s.awaitPool(s.reader, "db2")

	l := s.startLoad(gentle)

	t.Log("a replica that lags loses the readers, raises an alarm, and can't take over")
	release := db2.hold("LOCK TABLES shop.orders READ")
	s.leads(s.reader, db1)
	db1.awaitAlarm("s behind")
	t.Log(db1.ok("status"))
	db1.refuses("SHOW PROCESSLIST", "status", "--check")

	metrics := s.in(db1.host, "curl", "-s", "--noproxy", "*", "http://127.0.0.1:9101/metrics")
	s.contains(metrics, `drover_mariadb_lag_seconds{server="db2"}`)
	s.contains(metrics, `drover_mariadb_primary{server="db1"} 1`)
	s.contains(s.in(db1.host, "drover", "agent", "status", "--json"), `"transactions_behind"`)
	db1.refuses("db1 stays the primary", "switchover", "--wait", "100ms")
	release()
	s.awaitPool(s.reader, "db2")
	db1.awaitAlarm("resolved: db2 is")

	t.Log("everything goes on without agents")
	db1.stopAgent()
	db2.stopAgent()
	s.fromOnePort()
	db2.ok("switchover")
	s.contains(db1.ok("status"), "db2 writes no heartbeat")
	s.leads(s.writer, db2)
	s.contains(s.fromOnePort(), db2.addr.String())
	s.leads(s.reader, db1)
	release = db1.hold("LOCK TABLES shop.orders READ")
	s.awaitPool(s.reader, "db2")
	release()
	db1.startAgent()
	db2.startAgent()
	l.verify()

	t.Log("the VIPs go with the block")
	db1.write("drover.conf", "agent {\n}\n")
	s.in(db1.host, "drover", "agent", "reload")

	s.await("the VIPs to go", func() bool {
		left := s.in(db1.host, "sh", "-c", "ip rule; ip route show table all; ip address; sysctl net.ipv4.conf.eth0.accept_local")
		return !strings.Contains(left, s.writer.String()) && strings.Contains(left, "accept_local = 0")
	})
}

func TestSlowReplicaWithdrawnByHand(t *testing.T) {
	slow(t)
	s := newSite(t, options{servers: 2})
	s.awaitPool(s.reader, "db2")

	for _, step := range []struct{ weight, pool string }{{"0", "db1"}, {"1", "db2"}} {
		s.in(lab.Director, "ipvsadm", "-e", "-t", s.reader.String()+":3306", "-r", s.nodes[1].addr.String(), "-g", "-w", step.weight)
		s.awaitPool(s.reader, step.pool)
	}
}
