package system

import (
	"testing"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/release"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowOlderRealServer takes over the XDP program of the first release, while tunnels carry traffic.
func TestSlowOlderRealServer(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	old := release.Program(t, release.V010)
	c := newCluster(t, lab.Config{Mode: lab.TUN, Family: lab.V4, Tuned: true}) // as that version needs its links

	// Without GRO, veth drops the frames in its queue when it loses its XDP program.
	if err := c.Do("rs1", func() error { return lab.GRO.Set("eth0", true) }); err != nil {
		t.Fatal(err)
	}

	up := " realserver up --tunnel xdp --clamp-mss --vip " + c.Topology.VIP(lab.V4).String()
	c.run("rs1", "drover realserver down")
	c.run("rs1", old+up)
	c.balance(lab.V4, "rs1")
	c.ipvsadm("-A -u " + c.vip(lab.V4, echoPort))
	c.ipvsadm("-a -i -u " + c.vip(lab.V4, echoPort) + " -r " + c.rip("rs1", lab.V4, echoPort))
	c.answers("the older version")
	check(t, "hook before", pins.XDP, c.realserver("rs1").Interfaces[0].Hook)
	c.withoutLoss(func() { c.run("rs1", "drover"+up) })
	check(t, "hook after", pins.TC, c.realserver("rs1").Interfaces[0].Hook)
}
