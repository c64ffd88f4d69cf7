//go:build packages

package packages

import (
	"testing"

	"github.com/drover-lvs/drover/internal/lab/debian"
)

// TestDebian11 installs the packages with Debian 11's dpkg, and starts each unit under its systemd
// 247. The kernel is the host's.
func TestDebian11(t *testing.T) {
	t.Parallel()

	n := newNetwork(t, "o11")
	n.release = debian.Bullseye
	n.connect("client", "192.0.2.10")
	t.Cleanup(func() { n.disconnect("client") })

	n.realServer("rs1", "192.0.2.11", vip, typed)
	m := newMachine(t, n, "lvs1", "192.0.2.1")
	m.booted()

	m.steps([]step{
		{"installing starts nothing", install},
		{"systemd accepts the units", checkUnits},
		{"the rules that ip_vs was given at boot are loaded", loadsRules},
		{"the director starts and serves", starts},
		{"the console runs in its sandbox", consoleRuns},
		{"the proxy runs in its sandbox", proxyRuns},
		{"the agent starts", func(_ *testing.T, m *machine) {
			m.write("/etc/drover/drover.conf", "realserver {\n vip 192.0.2.103\n}\n")
			m.run("systemctl start drover-agent && systemctl restart drover-agent && drover save --boot")
			m.run("systemctl start drover-realserver drover-saved && ip address show dev lo | grep 192.0.2.103")
			m.equals("systemctl list-units --failed --no-legend 'drover*' 'ipvsadm*'", "")
		}},
		{"removing brings Debian's ipvsadm back", func(_ *testing.T, m *machine) {
			m.run("apt-get purge -y drover drover-ipvsadm")
			m.equals("dpkg --verify ipvsadm | grep sbin; dpkg-divert --list '*ipvsadm*'; ip -o address | grep '192.0.2.10[03]'", "")
		}},
	})
}
