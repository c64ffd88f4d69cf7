package system

import (
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowUpgradeToTC upgrades versions that had only XDP, under load. No packet is lost, their
// links and their pair of veth devices go, and a rule that names the pair still holds.
func TestSlowUpgradeToTC(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	for _, row := range []struct {
		name, commit, load string
		tuned              bool
	}{
		{"generic mode", release.V010, "datapath load --generic", true},
		{"every packet through the pair", "9bfdcbd", "datapath load", false},
	} {
		t.Run(row.name, func(t *testing.T) {
			t.Parallel()

			old := release.Program(t, row.commit)
			c := newCluster(t, lab.Config{Mode: lab.NAT, Family: lab.V4, Tuned: row.tuned})
			web := "-t " + c.vip(lab.V4, httpPort)
			echo := "-u " + c.vip(lab.V4, echoPort)
			for _, line := range []string{
				row.load + " --connections 65536",
				"ipvsadm -A " + web, "ipvsadm -a -m " + web + " -r " + c.rip("rs1", lab.V4, c.serverPort()),
				"ipvsadm -A " + echo, "ipvsadm -a -m " + echo + " -r " + c.rip("rs1", lab.V4, echoPort),
				"acl add deny 0.0.0.0/0 --in drover1", "mark add --mark 7 --in drover1",
			} {
				c.run(lab.Director, old+" "+line)
			}

			c.answers("the older version")
			c.withoutLoss(func() {
				done := c.run(lab.Director, "drover datapath upgrade")
				if !regexp.MustCompile(`\boutcomes +reused`).MatchString(done) {
					t.Errorf("copying the counters loses counts: put new outcomes at the end of their enum\n%s", done)
				}
			})

			check(t, "interfaces with XDP", []string(nil), c.footprint().XDP)
			s := c.status()
			if len(s.Problems())+len(s.Shared) > 0 || strings.Contains(c.run(lab.Director, "ip link"), "drover0") {
				t.Errorf("the pair or a hook is left: %q, %+v", s.Problems(), s.Shared)
			}

			check(t, "the mark of this host's clients", uint32(7), c.explain("--in lo tcp 192.0.2.1:999 "+c.vip(lab.V4, httpPort)).Mark)
			c.run(lab.Director, "drover acl add deny 203.0.113.0/24 --in drover1")
			check(t, "rules for this host's clients", 2, strings.Count(c.run(lab.Director, "drover save"), "--in lo"))
		})
	}
}

// withoutLoss makes a change while requests and datagrams flow, and with connections open.
func (c *cluster) withoutLoss(change func()) {
	c.t.Helper()

	sessions := c.openAll(lab.V4, 3)
	echoes := c.startEchoes(lab.V4)
	load := c.startLoop(lab.V4, longTimeout)

	change()
	for _, s := range sessions {
		if err := s.post(100_000); err != nil {
			c.t.Errorf("a connection from before: %v", err)
		}
	}

	load.end().within(c.t, 0)
	if _, err := echoes.end(); err != nil {
		c.t.Errorf("datagrams: %v", err)
	}
}
