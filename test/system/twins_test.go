package system

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// A twin is one of two machines that are director and server at once.
type twin struct {
	*cluster
	node string
}

func (w twin) run(line string) string {
	w.t.Helper()
	return w.cluster.run(w.node, line)
}

// counted reads a counter of its data path.
func (w twin) counted(name string) uint64 {
	w.t.Helper()

	var s datapath.Status
	must.NoError(w.t, json.Unmarshal([]byte(w.run("drover datapath status --json")), &s))

	var n uint64
	for _, c := range s.Counters {
		if c.Name == name {
			n += c.Value
		}
	}

	return n
}

// streamFrom opens downloads until one is a server's. Their ports are a thousand from first on,
// which no request has and no earlier download had: a director that knows a port from an earlier
// connection would take the download to the server of that one.
func (c *cluster) streamFrom(f lab.Family, server string, first int) *stream {
	c.t.Helper()

	setRange := func(ports string) {
		if _, err := c.Exec(c.t.Context(), lab.Client, "sysctl", "-w", "net.ipv4.ip_local_port_range="+ports); err != nil {
			c.t.Fatal(err)
		}
	}

	before := strings.TrimSpace(c.run(lab.Client, "sysctl -n net.ipv4.ip_local_port_range"))
	setRange(fmt.Sprintf("%d %d", first, first+999))
	defer setRange(before)

	for {
		s, err := c.stream(f, 4*megabyte)
		must.NoError(c.t, err)
		if s.server == server {
			c.t.Cleanup(func() { s.conn.Close() })
			return s
		}

		s.conn.Close()
	}
}

// TestSlowTwins moves a VIP back and forth under load between two machines that are each director
// and server. The machine with the VIP balances. The other passes what it gets to its own server,
// so no frame is forwarded twice. A download survives the moves that don't change its server.
func TestSlowTwins(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.DR})
	f := lab.V4
	a, b := twin{c, lab.Director}, twin{c, "rs1"}

	c.serveOn(lab.Director, 80)
	vip := c.Topology.VIP(f).String()

	// Both have the VIP on lo, and the active machine on eth0 too. With arp_ignore=1, only that machine answers ARP.
	a.run("ip address add " + vip + "/32 dev lo")

	for _, w := range []twin{a, b} {
		w.run("sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2")
		w.run("ipvsadm -A -s rr -t " + c.vip(f, 80))
		for _, node := range []string{lab.Director, "rs1"} {
			w.run("ipvsadm -a -g -t " + c.vip(f, 80) + " -r " + c.rip(node, f, 80))
		}
	}

	b.run("drover datapath vip " + vip + " standby")

	// The router has a permanent entry for the active machine, in place of gratuitous ARP. An entry that expired could
	// send a download's packets to the wrong machine.
	turn := func(to twin) {
		mac := strings.TrimSpace(to.run("cat /sys/class/net/eth0/address"))
		c.run(lab.Gate, "ip neigh replace "+vip+" lladdr "+mac+" dev eth1 nud permanent")
	}

	turn(a)

	// The router turns first. A machine on standby hands all to its own server, which would reset
	// the other's download at the next window probe.
	move := func(from, to twin) {
		turn(to)
		from.run("drover datapath vip " + vip + " standby")
		from.run("ip address del " + vip + "/32 dev eth0")
		to.run("ip address add " + vip + "/32 dev eth0")
		to.run("drover datapath vip " + vip + " active")
	}

	ports := 20000
	download := c.streamFrom(f, "rs1", ports)
	const requests = 10_000
	moves := map[int]func(){requests / 3: func() { move(a, b) }, 2 * requests / 3: func() { move(b, a) }}

	// After one move and back the other machine's own connections come to it again.
	phase := a
	twice := uint64(0)
	other := b
	idle := other.counted("route")
	answered := map[string]int{}
	for n := range requests {
		if m := moves[n]; m != nil {
			twice += other.counted("route") - idle
			m()
			phase, other = other, phase
			idle = other.counted("route")
			if err := download.drain(limit); err != nil {
				t.Errorf("the download from %s, which has the VIP now: %v", download.server, err)
			}

			ports += 1000
			download = c.streamFrom(f, lab.Director, ports)
		}

		server, _, err := c.ask("GET", c.url(f, "/"), nil)
		if err != nil {
			t.Fatalf("request %d: %v", n, err)
		}

		answered[server]++
	}

	twice += other.counted("route") - idle
	if twice != 0 {
		t.Errorf("%d frames were forwarded by who was on standby", twice)
	}

	// In turn, but for client ports that are used again while the director knows them.
	n := answered[lab.Director]
	if n+answered["rs1"] != requests || n < requests*48/100 || n > requests*52/100 {
		t.Errorf("answers: %v", answered)
	}
	if a.counted("standby")+b.counted("standby") == 0 {
		t.Error("nobody passed a packet on standby: nothing was tested")
	}

	fmt.Printf("two machines: %d requests, %d frames forwarded and %d passed on standby\n", requests,
		a.counted("route")+b.counted("route"), a.counted("standby")+b.counted("standby"))
}
