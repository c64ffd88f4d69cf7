//go:build packages

package packages

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab/debian"
	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowReleasedWayBack types the guide's way back to a release under load: on one director
// alone, and then on a pair. It uses Debian 12, because drover-ipvsadm 0.2.0 can't be installed on
// 13.
func TestSlowReleasedWayBack(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	for version, commit := range map[string]string{"0.2.0": release.V020, "0.3.0": release.V030, "0.4.0": release.V040} {
		t.Run(version, func(t *testing.T) {
			t.Parallel()
			n := newNetwork(t, "b"+version)
			n.release = debian.Bookworm
			n.connect("client", "192.0.2.10")
			t.Cleanup(func() { n.disconnect("client") })
			testWayBack(t, n, commit, version)
		})
	}
}

func testWayBack(t *testing.T, n *network, commit, version string) {
	n.realServer("rs1", "192.0.2.11", vip, typed)
	lvs1 := newMachine(t, n, "lvs1", "192.0.2.1")
	lvs2 := newMachine(t, n, "lvs2", "192.0.2.2")
	const upgrade = "dpkg -i new/*.deb"
	for m, priority := range map[*machine]string{lvs1: "150", lvs2: "100"} {
		m.booted()
		m.copyIn(packageFile(t, "drover_*_amd64.deb"))
		m.copyIn(packageFile(t, "drover-ipvsadm_*.deb"))
		m.run("mkdir new && mv *.deb new && " + upgrade + " && systemctl disable --now keepalived")
		m.copyReleased(commit, "deb")
		m.run("mv old/* .")
		m.write("/etc/keepalived/keepalived.conf", strings.Replace(site, "priority 150", "priority "+priority, 1)+synced)
	}

	// One director loses its open connections, and keeps its services and what was typed.
	lvs1.run("set -e\nsystemctl enable --now drover\n" + byHand)
	lvs1.wait("it has the VIP", func() error {
		_, err := lvs1.try("ip address | grep " + vip)
		return err
	})

	n.answers(t, vip, "rs1")
	before := lvs1.run(rules)
	alone := n.begin(vip)
	open := &load{stop: make(chan struct{})}
	open.readOn(t, n, vip)
	lvs1.goBack(version)
	n.answers(t, vip, "rs1")
	n.answers(t, typed, "rs1")
	t.Log("alone:", alone.end())
	lvs1.equals(rules, before)

	// A pair loses nothing.
	lvs1.run(upgrade)
	lvs2.run("systemctl enable --now drover")
	lvs1.is("MASTER")
	lvs2.is("BACKUP")

	pair := n.begin(vip)
	pair.readOn(t, n, vip)

	for _, m := range []*machine{lvs2, lvs1} {
		m.goBack(version)
		lvs1.is("MASTER")
		lvs2.is("BACKUP")
	}

	n.finish()
	t.Log("the pair:", pair.end())
	if len(pair.failed) > 0 || pair.broken != nil {
		t.Error("the clients of the pair have lost something")
	}

	open.end()
	if open.broken == nil {
		t.Error("the guide says that one director alone loses its open connections, but this one went on")
	}
}

// rules prints the saved configuration without its comments, which differ between the versions.
const rules = "drover save | grep '^[a-z]' | sort"

// goBack types the commands of the guide, and checks that the release runs afterwards.
func (m *machine) goBack(version string) {
	m.t.Helper()
	for line := range strings.Lines(commandsOf(m.t, "docs/guide/installing.md", "Back to the previous release")) {
		m.run(strings.ReplaceAll(line, "0.4.0", version))
	}
	m.equals("/proc/$("+directorPID+")/exe version; dpkg --audit", "drover "+version+"\n")
}
