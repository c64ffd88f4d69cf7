package datapath

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// A quickFlow is a connection to a service with one server.
type quickFlow struct {
	family
	service lvs.ServiceKey
	server  lvs.Destination
}

// quickFlows adds a service for each way, family and protocol. Half of their servers have no lane of their own.
func quickFlows(r *rig, random *rand.Rand) (flows []quickFlow) {
	for _, f := range families {
		for _, p := range protocols {
			gre := f.destination(91, lvs.Tunnel, 1)
			gre.TunnelType = lvs.GRE

			flows = append(flows,
				quickFlow{f, f.service(p, routePort), f.destination(routePort, lvs.DirectRoute, 1)},
				quickFlow{f, f.service(p, masqPort), f.destination(serverPort, lvs.Masquerade, 1)},
				quickFlow{f, f.service(p, 92), f.destination(uint16(9000+len(flows)), lvs.FullNAT, 1)},
				quickFlow{f, f.service(p, 90), f.destination(90, lvs.Tunnel, 1)},
				quickFlow{f, f.service(p, 91), gre})
		}
	}

	flows = slices.Concat(flows, flows)[random.IntN(len(flows)):][:len(flows)] // each half has every way
	var filling []lvs.Destination
	for port := range int(r.objects.Lanes.MaxEntries()) - len(flows)/2 {
		filling = append(filling, families[0].destination(uint16(1+port), lvs.Masquerade, 1))
	}

	must.NoError(r.t, r.table.Begin())

	for i, f := range flows {
		if i == len(flows)/2 {
			r.addService(families[0].service(lvs.TCP, 99), filling...)
		}
		r.addService(f.service, f.server)
	}

	must.NoError(r.t, r.table.Commit())
	return flows
}

// packet is mostly an ordinary one, and sometimes at a limit.
func (f quickFlow) packet(r *rig, random *rand.Rand) (port int, frame []byte) {
	port = r.front
	p := f.request(f.service.Protocol, f.service.Addr.Port())
	if f.server.Forwarding == lvs.Masquerade && random.IntN(2) == 0 {
		port = r.back
		p = f.reply(f.service.Protocol)
	}

	if f.server.Forwarding == lvs.FullNAT && random.IntN(2) == 0 {
		port = r.back
		p = f.reply(p.protocol).snat(f.server.Addr).dnat(netip.AddrPortFrom(f.director(), firstLocalPort))
	}

	p.flags = "A"
	switch random.IntN(24) {
	case 0:
		p.flags = "S"
	case 1:
		p.flags = []string{"S", "SA", "FA", "R", ""}[random.IntN(5)]
	case 2:
		p.hops = uint8(random.IntN(3))
	case 3:
		p.payload = pattern(1396 + 4*random.IntN(22))
	case 4:
		port = r.front + r.back - port
	case 5, 6, 7:
		frame = p.frame(r.t)
		frame[random.IntN(ethernetHeader+f.header+14)] ^= 1 << random.IntN(8)
		return port, frame
	}

	return port, p.frame(r.t)
}

// change does what an administrator, or time, may do between two packets.
func (f quickFlow) change(r *rig, random *rand.Rand) error {
	seconds := time.Duration(20+random.IntN(3)) * time.Second
	switch random.IntN(16) {
	case 0:
		return r.table.DeleteDestination(f.service, f.server.Addr)
	case 1, 2, 3, 4:
		return r.table.AddDestination(f.service, f.server)
	case 5:
		return r.table.SetTimeouts(lvs.Timeouts{TCP: seconds, UDP: seconds})
	case 6:
		own := lvs.ServiceTimeouts{UDP: seconds}
		own.TCP[lvs.StateEstablished] = seconds
		return r.table.SetServiceTimeouts(f.service, own)
	case 7:
		return r.table.SetStandby(f.vip, random.IntN(8) == 0)
	case 8:
		_, err := r.table.Reset(f.service, f.server.Addr)
		return err
	case 9:
		return r.table.Zero(&f.service)
	case 10:
		permanent(r.t.(*testing.T), r.back, f.server.Addr.Addr().String(), serverMAC(byte(2+random.IntN(2))))
	case 11:
		r.turn(random.Uint32N(5000))
	default:
		r.turn(random.Uint32N(100))
	}

	return nil
}

// books returns all counters, rates and connection states as text.
func (r *rig) books() string {
	services, err := r.table.Services()
	must.NoError(r.t, err)
	conns, err := r.table.Connections()
	must.NoError(r.t, err)

	lines := []string{fmt.Sprint(r.outcomes())}
	for _, s := range services {
		if len(s.Destinations) <= 3 {
			lines = append(lines, fmt.Sprint(s.Addr, s.Stats, s.Destinations))
		}
	}

	for _, c := range conns {
		lines = append(lines, fmt.Sprint(c))
	}

	slices.Sort(lines)
	return strings.Join(lines, "\n")
}

// playQuick returns all that can be seen of a seeded run, and how many packets took a lane.
func playQuick(t *testing.T, seed uint64, short bool) (seen []string, inLanes uint64) {
	r := newRig(t, 4096)
	random := rand.New(rand.NewPCG(seed, 0))
	r.table.network = new(nexthop.Resolver)
	r.linear = true

	flows := quickFlows(r, random)
	if !short {
		r.table.control.at(0).Watch = watchTrace // a trace needs the full path
	}

	for round := range 1000 {
		f := flows[random.IntN(len(flows))]
		for i := range 16 {
			if i == 8 {
				seen = append(seen, fmt.Sprint(f.change(r, random)))
			}
			if i%8 == 0 {
				r.limitPorts(1) // so that a FULLNAT reply knows its port
			}

			port, in := f.packet(r, random)
			verdict, out := r.receive(port, in)
			if f.server.Addr.Addr().Is4() && len(out) > len(in) && out[20] == 0 {
				out[18], out[19], out[24], out[25] = 0, 0, 0, 0 // without DF, an outer header has a random ID
			}

			seen = append(seen, fmt.Sprintf("%.80x -> %d %.120x", in, verdict, out))
		}

		if round%20 == 0 {
			seen = append(seen, r.books())
		}
	}

	return seen, r.inLanes()
}

// TestQuickAsFull runs the same packets and changes through the short path and the full path, and compares the results.
func TestQuickAsFull(t *testing.T) {
	need.Root(t)

	seed := *frameSeed
	if seed == 0 {
		seed = newSeed()
	}

	t.Logf("go test -run %s -frame-seed %d", t.Name(), seed)
	var full, short []string
	var fullInLanes, shortInLanes uint64
	if !t.Run("full", func(t *testing.T) { full, fullInLanes = playQuick(t, seed, false) }) ||
		!t.Run("short", func(t *testing.T) { short, shortInLanes = playQuick(t, seed, true) }) {
		return
	}
	if !t.Run("full, short connections", func(t *testing.T) { full = append(full, playShort(t, seed, false)...) }) ||
		!t.Run("short, short connections", func(t *testing.T) { short = append(short, playShort(t, seed, true)...) }) {
		return
	}
	if fullInLanes != 0 || shortInLanes == 0 {
		t.Errorf("%d and %d packets took a lane, want none on the full path and some on the short one",
			fullInLanes, shortInLanes)
	}

	for i := range full {
		if full[i] != short[i] {
			t.Fatalf("step %d (-full +short):\n%s", i, cmp.Diff(full[i], short[i]))
		}
	}
}
