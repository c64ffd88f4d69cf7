//go:build packages

package packages

import (
	"strings"
	"testing"
)

// synced makes two directors share their connections.
const synced = `drover {
    connection_sync {
        interface eth0
        no_key
    }
}
`

// TestPair joins two directors into a cluster under load, and upgrades them, the backup first. In
// between, they have different versions.
func TestPair(t *testing.T) { onEachRelease(t, "p", testPair) }

func testPair(t *testing.T, n *network) {
	n.realServer("rs1", "192.0.2.11", vip)
	lvs1 := newMachine(t, n, "lvs1", "192.0.2.1")
	lvs2 := newMachine(t, n, "lvs2", "192.0.2.2")
	old := packageFile(t, "drover_*_amd64.deb")
	fresh := newer(t)
	for m, priority := range map[*machine]string{lvs1: "150", lvs2: "100"} {
		m.booted()
		m.copyIn(old)
		m.copyIn(fresh)
		m.run("dpkg -i drover_*_amd64.deb && systemctl disable --now keepalived")
		m.write("/etc/keepalived/keepalived.conf", strings.Replace(site, "priority 150", "priority "+priority, 1)+synced)
		m.run("systemctl enable --now drover")
	}

	lvs1.is("MASTER")
	lvs2.is("BACKUP")
	n.answers(t, vip, "rs1")

	l := n.begin(vip)
	l.readOn(t, n, vip)
	joinCluster(lvs1, lvs2)

	for _, m := range []*machine{lvs2, lvs1} {
		m.run("dpkg -i drover_9.deb")
		lvs1.is("MASTER")
		lvs2.is("BACKUP")
	}

	lvs1.run("drover cluster backup --list | grep -e -asked.db") // from before the upgrade
	lvs2.run("systemctl stop drover-agent")

	lvs1.wait("the verdict", func() error {
		_, err := lvs1.try("drover status | grep 'lvs2 is away from the cluster'")
		return err
	})

	n.finish()
	seen := l.end()
	t.Log(seen)
	if len(l.failed) > 0 || l.broken != nil {
		t.Error("the clients have lost something")
	}
}

// joinCluster makes a cluster of two directors that have no drover.conf, and so no agent.
func joinCluster(first, second *machine) {
	first.run("drover cluster init --address " + first.address)
	join := tail(strings.TrimSpace(first.run("drover cluster token --role director")), 2)
	second.run("systemctl mask --runtime drover-agent")
	if out, err := second.try(join); err == nil {
		second.t.Fatalf("joined without an agent: %s", out)
	}

	second.run("systemctl unmask --runtime drover-agent; test ! -e /etc/drover/drover.conf && test ! -e /var/lib/drover-cluster && ! systemctl is-enabled drover-agent")
	second.run(tail(strings.TrimSpace(first.run("drover cluster token --role director")), 2))
	second.run("systemctl is-enabled drover-agent && drover cluster status --check")
}

// is waits until the virtual router of the site is in a state, and both directors know all connections.
func (m *machine) is(state string) {
	m.t.Helper()
	m.wait("its virtual router is "+state, func() error {
		_, err := m.try("drover vrrp | grep -q 'site *" + state + "' && drover sync | grep -q 'is in step'")
		return err
	})
}
