//go:build packages

package packages

import (
	"fmt"
	"strings"
	"testing"
)

// agentKeepsServer follows the guide: the agent takes the place of what was saved by hand.
func agentKeepsServer(t *testing.T, m *machine) {
	const file, block = "/etc/drover/drover.conf", "realserver {\n vip 192.0.2.100\n tunnel xdp\n clamp_mss\n}\n"
	inOrder := func() error {
		out, err := m.try(`sysctl -n net.ipv4.conf.all.arp_ignore; ip -o address show dev lo scope global | cut -d' ' -f7
drover realserver status | grep -c 'attached to  *eth0'`)
		if out != "1\n192.0.2.100/32\n1\n" {
			return fmt.Errorf("arp_ignore, VIPs and programs are %q (%v)", out, err)
		}
		return nil
	}

	m.write(file, block+"directors {\n key_file /etc/drover/keys/agent.key\n}\n")
	m.run("drover machines key /etc/drover/keys")
	m.run("rm /etc/drover/realserver.saved && drover agent check && systemctl enable --now drover-agent")
	m.run("systemctl restart drover-agent")
	if log := m.run("journalctl --sync; journalctl -u drover-agent -o cat"); strings.Contains(log, "to drain") {
		t.Errorf("a restart asks for a drain:\n%s", log)
	}

	// This service notes what the agent has done by the time that a web server would be stopped.
	m.write("/run/systemd/system/web.service", "[Unit]\nBefore=multi-user.target\nAfter=drover-agent.service\n[Service]\nType=oneshot\n"+
		"RemainAfterExit=yes\nExecStop=/bin/sh -c 'drover agent logs >/etc/drover/keys/seen'\n")
	m.run("systemctl daemon-reload; systemctl start web")
	l := m.net.begin(vip)
	m.reboot()
	m.booted()
	m.wait("after the boot", inOrder)
	m.run("grep 'asking the directors to drain' /etc/drover/keys/seen && systemctl is-active drover-drain && rm -r /etc/drover/keys")

	seen := l.end()
	if l.asked != len(l.failed) || l.refused > 0 {
		t.Errorf("the real server has answered for the VIP by itself: %s", seen)
	}

	m.run("ip address delete 192.0.2.100/32 dev lo; sysctl -w net.ipv4.conf.all.arp_ignore=0")
	m.wait("drift is put right", inOrder)

	m.wait("drift is told", func() error {
		_, err := m.try("drover agent logs | grep 'was gone from lo'")
		return err
	})

	for _, wrong := range []string{strings.Replace(block, "realserver", "realsever", 1), ""} {
		m.write(file, wrong)
		if out, err := m.try("systemctl reload drover-agent"); err == nil {
			t.Errorf("a reload took %q: %s", wrong, out)
		}

		m.run("systemctl restart drover-agent")
		if err := inOrder(); err != nil {
			t.Errorf("after a start with %q: %v", wrong, err)
		}
	}

	// The database's VIP has rules and a sysctl of its own. A later step sees that removing the
	// package takes them away.
	m.write(file, "mariadb {\n server rs1 192.0.2.11\n server rs2 192.0.2.12\n vip 192.0.2.102\n}\n")
	m.run("systemctl reload drover-agent")

	m.wait("the database's VIP", func() error {
		_, err := m.try("ip rule | grep 192.0.2.102")
		return err
	})

	m.run("rm " + file) // the administrator's own, which a purge would leave
}
