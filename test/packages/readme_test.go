//go:build packages

package packages

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/manual"
)

// TestReadme types README's commands for a server, on a machine where Debian's keepalived holds the VIP.
func TestReadme(t *testing.T) { onEachRelease(t, "m", testReadme) }

func testReadme(t *testing.T, n *network) {
	n.realServer("rs1", "192.0.2.11", vip)
	m := newMachine(t, n, "lvs1", "192.0.2.1")
	m.booted()

	m.steps([]step{
		{"the commands replace keepalived", typesReadme},
		{"one stops before the other starts", replacesKeepalived},
	})
}

// commandsOf returns the first block below a heading of a page.
func commandsOf(t *testing.T, page, heading string) string {
	t.Helper()
	return manual.Below(t, "../../"+page, heading)[0].Text()
}

// followReadme types README's commands for a server.
func (m *machine) followReadme() {
	m.t.Helper()
	m.copyIn(packageFile(m.t, "drover_*_amd64.deb"))
	m.copyIn(packageFile(m.t, "drover-ipvsadm_*.deb"))
	for line := range strings.Lines(commandsOf(m.t, "README.md", "On a server")) {
		m.run(line)
	}
}

func typesReadme(t *testing.T, m *machine) {
	// keepalived runs only VRRP here, because its checkers would load ip_vs into the host's kernel.
	m.write("/etc/keepalived/keepalived.conf", site)
	m.write("/etc/systemd/system/keepalived.service.d/vrrp.conf", "[Service]\nExecStart=\nExecStart=/usr/sbin/keepalived --dont-fork --vrrp")
	m.run("systemctl daemon-reload && systemctl start keepalived")

	m.wait("keepalived has the VIP", func() error {
		_, err := m.try("ip address | grep " + vip)
		return err
	})

	m.followReadme()
	m.net.answers(t, vip, "rs1")
	m.equals("systemctl is-active keepalived drover; ipvsadm -Sn | grep -c "+vip, "failed\nactive\n2\n")
}
