//go:build bench

package kernel

import (
	"fmt"
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

const (
	trafficRounds = 5
	hotFlows      = 20_000
	freshFlows    = 42_000 // of all rounds together

	alone = "alone" // the device without a director behind it
)

// The directors, in the order of the columns.
const (
	ipvs = iota
	byXDP
	byTC
	byVLANs // at XDP, from one VLAN to another
	directors
)

// A trafficCase is one row: frames of so many flows through each of the directors.
type trafficCase struct {
	name  string
	mode  mode
	flows int
	fresh bool // every frame is a connection's first
}

var trafficCases = []trafficCase{
	{name: "DR, 1 flow", mode: dr, flows: 1},
	{name: "DR, 20,000 flows", mode: dr, flows: hotFlows},
	{name: "DR, new connections", mode: dr, flows: freshFlows, fresh: true},
	{name: "NAT, 1 flow", mode: nat, flows: 1},
	{name: "NAT, 20,000 flows", mode: nat, flows: hotFlows},
	{name: "NAT, new connections", mode: nat, flows: freshFlows, fresh: true},
	{name: "TUN, 1 flow", mode: tun, flows: 1},
	{name: "TUN, 20,000 flows", mode: tun, flows: hotFlows},
}

// A bench has the directors and the wire to them.
type bench struct {
	*wire
	rounds.Options
	directors [directors]*director
}

// TestBench prints what ip_vs and Drover do in the same time. It fails on nothing but an error: speed is
// for people to judge.
func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(trafficRounds)
	must.NoError(t, err)
	begin := time.Now()

	b := &bench{wire: newWire(t), Options: options}
	b.directors = [...]*director{
		ipvs:    newDirector(t, "ipvs", false, "ipvsadm"),
		byXDP:   newDrover(t, "by-xdp", os.Getenv("DROVER"), "--hook", "xdp"),
		byTC:    newDrover(t, "by-tc", os.Getenv("DROVER"), "--hook", "tc"),
		byVLANs: newDrover(t, "by-vlans", os.Getenv("DROVER"), "--hook", "xdp", "--vlan-xdp", "-i", "clients", "-i", "servers"),
	}

	for _, i := range []int{ipvs, byTC} {
		b.attach(b.objects.PassFrame, b.directors[i].namespace(), "front")
	}

	for _, d := range b.directors {
		b.count(d.name)
		d.balance()
	}

	ip(t, "link add %s netns %s type veth peer name %s netns %s", alone, clientsSide, alone, serversSide)
	ip(t, "-n %s link set %s up", clientsSide, alone)
	ip(t, "-n %s link set %s up", serversSide, alone)
	b.count(alone)
	t.Logf("the directors are up after %.0f s", time.Since(begin).Seconds())
	b.traffic()
	b.rules()
}

// traffic prints what a frame costs in each director, and how they compare.
func (b *bench) traffic() {
	times := rounds.Table{
		Title:   "Microseconds for a frame, the generator's taken off: medians",
		Columns: []string{"case", "generator", "ip_vs", "XDP", "TC", "VLANs"},
	}

	kernel := rounds.Table{
		Title:   "Times as fast as ip_vs: median (least .. most)",
		Columns: []string{"case", "XDP", "TC", "VLANs, of XDP"},
	}

	for _, c := range trafficCases {
		if !b.Chosen(c.name) {
			continue
		}
		c.flows = b.Scale(c.flows)
		generator, us := b.measure(c, times.Note)
		median := func(v rounds.Values) string { return fmt.Sprintf("%.2f", v.Median()) }
		times.Row(map[string]any{
			"case": c.name, "generator_us": generator, "ipvs_us": us[ipvs], "xdp_us": us[byXDP], "tc_us": us[byTC],
			"vlans_us": us[byVLANs],
		}, c.name, median(generator), median(us[ipvs]), median(us[byXDP]), median(us[byTC]), median(us[byVLANs]))

		xdp := us[ipvs].Over(us[byXDP])
		tc := us[ipvs].Over(us[byTC])
		vlans := us[byXDP].Over(us[byVLANs])
		kernel.Row(map[string]any{"case": c.name, "ratio": xdp, "tc_ratio": tc, "vlans_ratio": vlans},
			c.name, xdp.Text(1), tc.Text(2), vlans.Text(2))
	}

	times.Note("%d rounds, in turn, on one CPU of an emulated machine (QEMU, no KVM).", b.Rounds)
	times.Note("A round's time is that of the fastest of %d volleys.", volleys)
	kernel.Note("The last column is the speed between two VLANs with --vlan-xdp, as a share of XDP's without tags.")
	times.Note("The generator's time is that of frames that go straight to the counter.")

	for _, table := range []*rounds.Table{&times, &kernel} {
		must.NoError(b.t, table.Print(os.Stdout))
	}
}
