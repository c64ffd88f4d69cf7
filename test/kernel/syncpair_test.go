//go:build kernel61

package kernel

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// syncOff is how far timers may be apart, in seconds: a backup's begins when it hears of a connection, which ip_vs
// tells within two seconds, and not of each packet.
const syncOff = 10

// pairServices are on both directors. PORT0 is also the mark. Version 0 tells no timeouts: a backup takes 180 s for a
// template.
var pairServices = []string{
	"mark PORT0 tcp 192.0.2.10:PORT0",
	"$ ipvsadm -A -t 192.0.2.7:PORT0 -s rr",
	"$ ipvsadm -a -t 192.0.2.7:PORT0 -r 198.51.100.1:PORT1 -m",
	"$ ipvsadm -a -t 192.0.2.7:PORT0 -r 198.51.100.2:PORT1 -m",
	"$ ipvsadm -A -t 192.0.2.8:PORT0 -s rr",
	"$ ipvsadm -a -t 192.0.2.8:PORT0 -r 198.51.100.3 -g",
	"$ ipvsadm -a -t 192.0.2.8:PORT0 -r 198.51.100.4 -g",
	"$ ipvsadm -A -u 192.0.2.7:PORT0 -s rr",
	"$ ipvsadm -a -u 192.0.2.7:PORT0 -r 198.51.100.5:PORT1 -m",
	"$ ipvsadm -a -u 192.0.2.7:PORT0 -r 198.51.100.6:PORT1 -m",
	"$ ipvsadm -A -t 192.0.2.9:PORT0 -s rr -p 180",
	"$ ipvsadm -a -t 192.0.2.9:PORT0 -r 198.51.100.1:PORT1 -m",
	"$ ipvsadm -a -t 192.0.2.9:PORT0 -r 198.51.100.2:PORT1 -m",
	"$ ipvsadm -A -f PORT0 -s rr -p 200",
	"$ ipvsadm -a -f PORT0 -r 198.51.100.7 -g",
	"$ ipvsadm -a -f PORT0 -r 198.51.100.8 -g",
	"$ ipvsadm -A -t [2001:db8:9::7]:PORT0 -s rr",
	"$ ipvsadm -a -t [2001:db8:9::7]:PORT0 -r [2001:db8:2::1]:PORT1 -m",
	"$ ipvsadm -a -t [2001:db8:9::7]:PORT0 -r [2001:db8:2::2]:PORT1 -m",
	"$ ipvsadm -A -u [2001:db8:9::7]:PORT0 -s rr",
	"$ ipvsadm -a -u [2001:db8:9::7]:PORT0 -r [2001:db8:2::3] -g",
	"$ ipvsadm -a -u [2001:db8:9::7]:PORT0 -r [2001:db8:2::4] -g",
}

// Scripts of connections: ip_vs tells of one that is open at its fourth packet, by the threshold that is set.
const (
	opened = "> S,< SA,> A,> PA,> PA"
	closed = "> S,< SA,> A,> FA,< FA,> A"
)

// A dialogue is a few connections of one kind to one service.
type dialogue struct {
	protocol, clients, vip, script string
}

// Each has clients of its own, as a server can't tell two services' connections from one client's port apart.
var dialogues = []dialogue{
	{"tcp", "203.0.113.1%d", "192.0.2.7", opened},
	{"tcp", "203.0.113.2%d", "192.0.2.7", closed},
	{"tcp", "203.0.113.3%d", "192.0.2.8", opened},
	{"udp", "203.0.113.4%d", "192.0.2.7", "> -,< -"},
	{"tcp", "203.0.113.5%d", "192.0.2.9", opened},
	{"tcp", "203.0.113.6%d", "192.0.2.10", opened},
	{"tcp", "[2001:db8:c::1%d]", "[2001:db8:9::7]", opened},
	{"udp", "[2001:db8:c::2%d]", "[2001:db8:9::7]", "> -"},
}

const (
	perDialogue = 3    // connections
	clientPort  = 3000 // of the first; the services' ports never come so far
)

// lines returns the packets of a script on each connection.
func (g dialogue) lines(script string) []string {
	var all []string
	for n := 1; n <= perDialogue; n++ {
		for _, packet := range strings.Split(script, ",") {
			all = append(all, fmt.Sprintf("%s %s %s:%d %s:PORT0 %s 0",
				packet[:1], g.protocol, fmt.Sprintf(g.clients, n), clientPort+n, g.vip, packet[2:]))
		}
	}

	return all
}

// after returns packets of the middle of the connections, in both directions, and of their end.
func (g dialogue) after() []string {
	if g.protocol == "udp" {
		return g.lines("> -,< -")
	}
	return g.lines("> PA,< A,> FA,< FA,> A")
}

// TestSyncPair has ip_vs and Drover back each other up, by ip_vs's protocol.
func TestSyncPair(t *testing.T) {
	p := newPair(t, manyConnections)
	p.firstWait = waitForBoth // each packet is sent on
	p.join(t)
	must.NoError(t, p.kernel.setSync("threshold", "1 3"))
	t.Run("recorded datagrams", p.replayDatagrams)
	t.Run("another's datagrams", p.ignoreOthers)

	rows := []struct {
		name           string
		master, backup *director
		version        string // that ip_vs sends
		group          string
	}{
		{"Drover backs ip_vs up", p.kernel, p.drover, "1", "224.0.0.81"},
		{"ip_vs backs Drover up", p.drover, p.kernel, "1", "224.0.0.81"},
		{"version 0", p.kernel, p.drover, "0", "224.0.0.81"},
		{"IPv6 from ip_vs", p.kernel, p.drover, "1", "ff02::51"},
		{"IPv6 to ip_vs", p.drover, p.kernel, "1", "ff02::51"},
	}

	for _, row := range amount(rows[:2], rows) {
		t.Run(row.name, func(t *testing.T) {
			must.NoError(t, p.kernel.setSync("version", row.version))
			must.NoError(t, p.flush())
			base := p.freshPorts()
			must.NoError(t, p.each(base, pairServices, p.do))

			options := " --syncid 7 --mcast-interface " + cable + " --mcast-group " + row.group
			must.NoError(t, row.master.orders("--start-daemon master"+options))
			must.NoError(t, row.backup.orders("--start-daemon backup"+options))

			carried := dialogues
			if row.version == "0" { // it knows neither IPv6 nor marks
				carried = dialogues[:5]
			}

			for _, g := range carried {
				must.NoError(t, p.each(base, g.lines(g.script), func(s step) error { return row.master.forward(s.packet) }))
			}

			must.NoError(t, p.sameConnections(ofSync(base), syncOff, perDialogue*len(carried)))
			must.NoError(t, p.compareServices(base, servicesForm))

			for _, g := range carried {
				must.NoError(t, p.each(base, g.after(), p.goOn))
			}

			must.NoError(t, p.sameConnections(ofSync(base), syncOff, perDialogue*len(carried)))
		})
	}

	must.NoError(t, p.flush())
	stepsDone += p.steps
}

// ofSync tells of a line whether it is a connection or template of the services with that port and mark.
func ofSync(base int) func(line string) bool {
	mark := fmt.Sprintf(" 0.0.%d.%d:0 ", base>>8, base&0xff)
	return func(line string) bool { return namesPort(base)(line) || strings.Contains(line, mark) }
}

func (d *director) setSync(name, value string) error {
	return d.run(func() error { return os.WriteFile("/proc/sys/net/ipv4/vs/sync_"+name, []byte(value), 0o644) })
}

// goOn compares how both send on a packet of a connection that they have.
func (p *pair) goOn(s step) error {
	if _, there := p.drover.delivered[s.packet.flow()]; s.packet.answer && !there {
		return nil // the server answers without the director
	}

	p.steps++
	if err := p.exchange(s.packet); err != nil {
		return err
	}
	if len(p.drover.seen) == 0 {
		return differ("neither sends it on")
	}

	return nil
}

// orders runs a command that is to say nothing.
func (d *director) orders(line string) error { return d.must("ipvsadm", strings.Fields(line), "") }

// forward sends a packet to this director alone, and waits until that has sent it on.
func (d *director) forward(packet *packet) error {
	d.seen = nil
	if _, there := d.delivered[packet.flow()]; packet.answer && !there {
		return nil // the server answers without the director
	}
	if err := d.send(packet); err != nil {
		return err
	}

	for deadline := time.Now().Add(waitForBoth); len(d.seen) == 0; await(waitForAny, d.ports[front], d.ports[back]) {
		if time.Now().After(deadline) {
			return fmt.Errorf("%s sends nothing on", d.name)
		}
		if err := d.collect(); err != nil {
			return err
		}
	}

	d.remember(packet, d.seen)
	return nil
}
