package system

import (
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/lab"
)

// A trail has the counters of each host on a datagram's path, by host and name. The difference of two trails shows
// where a datagram was lost.
type trail map[string]uint64

// trail reads the kernels' counters of IP, ICMP and UDP, those of the interfaces, and what the
// director's data path dropped or answered.
func (c *cluster) trail() trail {
	c.t.Helper()

	all := trail{}
	for _, node := range c.Topology.Nodes {
		for line := range strings.Lines(c.run(node, "cat /proc/net/snmp6")) { // a name and a number
			if fields := strings.Fields(line); len(fields) == 2 {
				all.set(node, fields[0], fields[1])
			}
		}

		var names []string
		for line := range strings.Lines(c.run(node, "cat /proc/net/snmp")) { // a line of names, then one of numbers
			fields := strings.Fields(line)
			if len(names) != len(fields) || names[0] != fields[0] {
				names = fields
				continue
			}

			for i, number := range fields[1:] {
				all.set(node, fields[0]+names[i+1], number)
			}

			names = nil
		}

		for line := range strings.Lines(c.run(node, "cat /proc/net/dev")) {
			name, numbers, is := strings.Cut(line, ":")
			if fields := strings.Fields(numbers); is && len(fields) == 16 {
				all.set(node, strings.TrimSpace(name)+" rx dropped", fields[3])
				all.set(node, strings.TrimSpace(name)+" tx dropped", fields[11])
			}
		}
	}

	for _, n := range c.status().Counters {
		all[lab.Director+" data path: "+n.Verdict+" "+n.Name] = n.Value
	}

	return all
}

func (t trail) set(node, name, number string) {
	if n, err := strconv.ParseUint(number, 10, 64); err == nil {
		t[node+" "+name] = n
	}
}

// since returns the counters that have changed since before, one a line.
func (t trail) since(before trail) string {
	var text strings.Builder
	for _, name := range slices.Sorted(maps.Keys(t)) {
		if n := t[name] - before[name]; n != 0 {
			fmt.Fprintf(&text, "%8d %s\n", n, name)
		}
	}

	return text.String()
}
