//go:build packages

package packages

import (
	"strings"
	"testing"
)

// TestRealServer checks that a real server has its VIP after a reboot, and never answers ARP for
// it. It also tests the .rpm.
func TestRealServer(t *testing.T) { onEachRelease(t, "r", testRealServer) }

func testRealServer(t *testing.T, n *network) {
	m := newMachine(t, n, "rs2", "192.0.2.12")
	m.booted()

	before := m.traces()
	m.steps([]step{
		{"a reboot brings all back", rebootsServer},
		{"an upgrade keeps the VIP", upgradesServer},
		{"the agent keeps it in order", agentKeepsServer},
		{"a kernel without BPF is named", lacksBPF},
		{"removing leaves nothing", func(t *testing.T, m *machine) {
			m.run("apt-get purge -y drover drover-ipvsadm")
			m.left(t, before)
		}},
		{"the rpm", func(t *testing.T, m *machine) { installsRPM(t, m, before) }},
		{"the rpm upgrades a release", func(t *testing.T, m *machine) { upgradesRPM(t, m, before) }},
	})
}

func rebootsServer(t *testing.T, m *machine) {
	m.copyIn(packageFile(t, "drover_*_amd64.deb"))
	m.copyIn(packageFile(t, "drover-ipvsadm_*.deb"))
	m.run("apt-get install -y ./drover_*_amd64.deb ./drover-ipvsadm_*.deb")
	m.run("drover realserver up --vip 192.0.2.100 --tunnel xdp --source 192.0.2.1 --clamp-mss=1400 && drover save --boot")

	before := m.server()
	l := m.net.begin(vip)
	m.reboot()
	m.booted()

	seen := l.end()
	if l.asked != len(l.failed) || l.refused > 0 {
		t.Errorf("the real server has answered for the VIP by itself: %s", seen)
	}
	if after := m.server(); after != before || !strings.Contains(after, "192.0.2.100/32") {
		t.Errorf("the real server was\n%sand is\n%s", before, after)
	}
}

// server returns a description of the real server's setup.
func (m *machine) server() string {
	m.t.Helper()
	return m.run(`drover realserver status | sed '/^Packets/,$d; s/; .* lowered//'
ip -o address show dev lo scope global | cut -d' ' -f7
sysctl net.ipv4.conf.all.arp_ignore net.ipv4.conf.all.arp_announce
cat /etc/drover/realserver.saved`)
}

func upgradesServer(t *testing.T, m *machine) {
	m.copyIn(newer(t))
	before := m.server()

	// After the boot, the end of duplicate address detection would look like a new address.
	m.wait("no address is tentative", func() error {
		_, err := m.try(`test -z "$(ip address show tentative)"`)
		return err
	})

	m.run("ip -o monitor address >/tmp/addresses & echo $! >/tmp/monitor; apt-get install -y ./drover_9.deb; kill $(cat /tmp/monitor)")
	if after := m.server(); after != before {
		t.Errorf("the real server was\n%sand is\n%s", before, after)
	}
	if out := m.run("cat /tmp/addresses"); out != "" {
		t.Errorf("addresses went or came meanwhile:\n%s", out)
	}
}

// lacksBPF simulates a kernel that was built without bpf(2).
func lacksBPF(t *testing.T, m *machine) {
	m.run("drover datapath unload; drover realserver down")
	m.write("/etc/keepalived/keepalived.conf", site)
	m.write("/etc/systemd/system/drover.service.d/lacks.conf", "[Service]\nSystemCallFilter=~bpf\nSystemCallErrorNumber=ENOSYS\n")
	m.run("systemctl daemon-reload; systemctl disable --now keepalived")
	if out, err := m.try("systemctl start drover"); err == nil {
		t.Errorf("it starts without BPF: %s", out)
	}

	m.awaitLog("the kernel lacks BPF")
	m.run("systemctl stop drover; rm -r /etc/systemd/system/drover.service.d /etc/keepalived/keepalived.conf; systemctl daemon-reload")
}
