//go:build bench

package kernel

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/bench/rounds"
)

const (
	hotFrames = 20_000 // of a volley
	volleys   = 5      // of a round
	tolerable = 0.01   // share of frames lost in a volley
)

// measure runs all rounds of a case, the directors in turn. It gives microseconds for a frame: the generator's, and
// each director's without them.
func (b *bench) measure(c trafficCase, note func(string, ...any)) (generator rounds.Values, us [directors]rounds.Values) {
	flows := flowsTo(frontMAC, c.mode.vip, c.flows, flagACK)
	frames := b.Scale(hotFrames)
	if c.fresh {
		flows = flowsTo(frontMAC, c.mode.vip, c.flows, flagSYN)
		frames = max(1, c.flows/b.Rounds/volleys)
	} else {
		b.connect(c)
	}

	for round := range b.Rounds {
		var straight []float64
		var through [directors][]float64
		for range volleys {
			straight = append(straight, b.send(alone, flows, frames, dr.arrives).each())

			for _, i := range []int{byXDP, byVLANs, byTC, ipvs} { // the quickest right after the generator
				v := b.volley(c, b.directors[i], flows, frames)
				if v.lost() > tolerable {
					note("%s, %s, round %d: %s", c.name, b.directors[i].name, round+1, v.losses)
				}
				through[i] = append(through[i], v.each())
			}

			flows.Next = (flows.Next + uint32(frames)) % flows.Count
		}

		// The fastest counts: the emulator often runs at half speed for a whole volley, which would
		// swamp the difference.
		generator = append(generator, slices.Min(straight))
		for i := range us {
			us[i] = append(us[i], slices.Min(through[i])-slices.Min(straight))
		}
	}

	b.forget(c)
	return generator, us
}

func (b *bench) volley(c trafficCase, d *director, flows framesFlows, frames int) volley {
	b.t.Helper()

	v := b.send(d.name, d.receives(flows), frames, c.mode.arrives)
	if v.arrived < v.made {
		v.losses = fmt.Sprintf("%d of %d frames were lost: %s; %d arrived on another CPU",
			v.made-v.arrived, v.made, d.locateLosses(), v.offCPU)
	}
	if v.arrived == 0 {
		b.t.Fatalf("%s, %s: %s", c.name, d.name, v.losses)
	}

	return v
}

// connect establishes a case's connections.
func (b *bench) connect(c trafficCase) {
	b.t.Helper()

	for _, d := range b.directors {
		d.admin(nil, "--set", "900", "120", "300")
		for _, flags := range []byte{flagSYN, flagACK} {
			b.volley(c, d, flowsTo(frontMAC, c.mode.vip, c.flows, flags), c.flows)
		}
	}
}

// forget ends a case's connections: each gets a packet that establishes it with a timeout of a second.
func (b *bench) forget(c trafficCase) {
	b.t.Helper()

	acks := flowsTo(frontMAC, c.mode.vip, c.flows, flagACK)
	for _, d := range b.directors {
		d.admin(nil, "--set", "1", "120", "300")
		b.send(d.name, d.receives(acks), c.flows, c.mode.arrives)
	}

	for _, d := range b.directors {
		for tries := 1; connections(b.t, d) > 0; tries++ {
			switch {
			case tries == 100:
				b.t.Fatalf("%s, %s: %d connections do not end", c.name, d.name, connections(b.t, d))
			case tries%25 == 0: // a frame was lost
				b.send(d.name, d.receives(acks), c.flows, c.mode.arrives)
			}

			time.Sleep(200 * time.Millisecond)
		}
	}
}

// connections is the number that a director has, by its listing: the last two columns of the servers.
func connections(t *testing.T, d *director) (n int) {
	t.Helper()

	for line := range strings.Lines(string(d.admin(nil, "-L", "-n"))) {
		fields := strings.Fields(line)
		if len(fields) == 6 && fields[0] == "->" && fields[1] != "RemoteAddress:Port" {
			var active, inactive int
			if _, err := fmt.Sscan(fields[4]+" "+fields[5], &active, &inactive); err != nil {
				t.Fatalf("ipvsadm -L -n: %q: %v", line, err)
			}
			n += active + inactive
		}
	}

	return n
}
