//go:build bench

package kernel

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/test/must"
)

// drops returns the counters of all places where a frame can end on its way through the director.
func (d *director) drops() map[string]uint64 {
	d.t.Helper()
	drops := map[string]uint64{}

	// A veth counts a full ring as a drop. Its rings stand for the generator's and the servers' cards.
	inside(d.t, d.namespace(), func() {
		front, err := netlink.LinkByName("front")
		must.NoError(d.t, err)
		back, err := netlink.LinkByName("back")
		must.NoError(d.t, err)

		drops["the ring before the director"] = front.Attrs().Statistics.RxDropped
		drops["the ring behind the director"] = back.Attrs().Statistics.TxDropped
	})
	if d.drover == nil {
		return drops
	}

	var status struct {
		Counters []struct {
			Name, Verdict string
			Value         uint64
		}
	}
	output := d.run(nil, slices.Concat(d.drover, []string{"datapath", "status", "--json"})...)
	must.NoError(d.t, json.Unmarshal(output, &status))

	for _, c := range status.Counters {
		if c.Verdict != "forward" {
			drops[fmt.Sprintf("Drover (%s %s)", c.Verdict, c.Name)] = c.Value
		}
	}
	return drops
}

// locateLosses names the counters that grew since the last call. Reading them takes longer than a volley, so call it
// only after a loss, but after each.
func (d *director) locateLosses() string {
	d.t.Helper()
	before := d.lastDrops
	d.lastDrops = d.drops()

	var places []string
	for _, place := range slices.Sorted(maps.Keys(d.lastDrops)) {
		if n := d.lastDrops[place] - before[place]; n > 0 {
			places = append(places, fmt.Sprintf("%d in %s", n, place))
		}
	}
	if len(places) == 0 {
		return "no counter has them"
	}
	return strings.Join(places, ", ")
}
