package datapath

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/datapath/nexthop"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

// A shortService has three servers, and gets short connections.
type shortService struct {
	family
	lvs.Service
	servers []lvs.Destination
}

// shortServices adds services with every kind of scheduler and forwarding, in both families.
func shortServices(r *rig, random *rand.Rand) (all []shortService) {
	ways := []lvs.Forwarding{lvs.DirectRoute, lvs.Masquerade, lvs.Masquerade, lvs.Tunnel}
	must.NoError(r.t, r.table.Begin())

	for _, f := range families {
		for i, scheduler := range []string{"rr", "wrr", "wlc", "lc", "sh", "rr", "sed", "mh", "fo"} {
			port := uint16(100 + i)
			s := shortService{family: f, Service: lvs.Service{ServiceKey: f.service(lvs.TCP, port), Scheduler: scheduler}}
			if i == 5 {
				s.Flags = lvs.Persistent
				s.Timeout = 5 * time.Second
				s.Netmask = netip.MustParseAddr("255.255.255.255")
				if f.vip.Is6() {
					s.Netmask = netip.MustParseAddr("ffff:ffff:ffff:ffff::")
				}
			}

			if random.IntN(2) == 0 {
				s.Flags |= lvs.QuickProbe
			}

			must.NoError(r.t, r.table.AddService(s.Service))
			way := ways[random.IntN(len(ways))]
			addr := f.server
			for range 3 {
				d := lvs.Destination{Addr: netip.AddrPortFrom(addr, port), Forwarding: way, Weight: 1 + random.Int32N(2)}
				if way == lvs.Masquerade {
					d.Addr = netip.AddrPortFrom(addr, port+uint16(100*random.IntN(2)))
				}

				must.NoError(r.t, r.table.AddDestination(s.ServiceKey, d))
				s.servers = append(s.servers, d)
				addr = addr.Next()
			}

			all = append(all, s)
		}
	}

	must.NoError(r.t, r.table.Commit())
	return all
}

// change does what an administrator, or time, may do between two packets.
func (s shortService) change(r *rig, random *rand.Rand) error {
	d := s.servers[random.IntN(len(s.servers))]
	oneOf := func(values ...string) string { return values[random.IntN(len(values))] }
	switch random.IntN(16) {
	case 0:
		return r.table.DeleteDestination(s.ServiceKey, d.Addr)
	case 1, 2, 3:
		return r.table.AddDestination(s.ServiceKey, d)
	case 4:
		d.Weight = random.Int32N(4)
		d.Upper = random.Uint32N(2) * 4
		d.Failed = d.Weight == 0 && random.IntN(2) == 0
		return r.table.EditDestination(s.ServiceKey, d)
	case 5:
		_, err := r.table.Reset(s.ServiceKey, d.Addr)
		return err
	case 6:
		return r.table.SetStandby(s.vip, random.IntN(8) == 0)
	case 7:
		r.tune("secure_tcp", oneOf("0", "0", "3"))
		r.tune("half_open_max", oneOf("2", "50", "100"))
		r.tune("conn_reuse_mode", oneOf("0", "1", "2"))
	case 8, 9:
		return r.table.setAccessRules(s.rules(random))
	case 10:
		r.turn(random.Uint32N(60_000))
	default:
		r.turn(random.Uint32N(300))
	}

	return nil
}

// rules returns up to three access rules, which cover all clients of the family or a few.
func (s shortService) rules(random *rand.Rand) []lvs.AccessRule {
	network := netip.PrefixFrom(s.client, s.client.BitLen()-8).Masked()
	return []lvs.AccessRule{
		{Source: network, Deny: random.IntN(8) == 0},
		{Source: netip.PrefixFrom(s.client, s.client.BitLen()), Deny: random.IntN(2) == 0, Interface: frontName},
		{Source: network, VIP: s.vip, Protocol: lvs.TCP, Port: s.Addr.Port(), Deny: random.IntN(2) == 0},
	}[:random.IntN(4)]
}

// playShort returns all that can be seen of a seeded run of short connections. The table is small,
// so that sets fill up.
func playShort(t *testing.T, seed uint64, short bool) (seen []string) {
	r := newRig(t, 256)
	random := rand.New(rand.NewPCG(seed, 1))
	r.table.network = new(nexthop.Resolver)
	r.linear = true

	services := shortServices(r, random)
	if !short {
		r.table.control.at(0).Watch = watchTrace
	}

	for round := range 600 {
		s := services[random.IntN(len(services))]
		request := s.request(lvs.TCP, s.Addr.Port())
		request.from = nthEndpoint(s.client, random.IntN(900), 3)

		for _, flags := range []string{"S", "<SA", "A", "A", "<A", "FA", "<FA", "A"}[:1+random.IntN(8)] {
			if random.IntN(12) == 0 {
				seen = append(seen, fmt.Sprint(s.change(r, random)))
			}
			if random.IntN(12) == 0 {
				flags = []string{"S", "R", "<R", "RA", "F", "", "SA", "<S"}[random.IntN(8)]
			}

			seen = append(seen, s.send(r, random, request, flags)...)
		}

		if round%20 == 0 {
			rules, err := r.table.AccessRules()
			must.NoError(t, err)
			seen = append(seen, r.books(), fmt.Sprint(r.pool(), rules))
		}
	}

	return seen
}

// send sends the client's packet or, if flags begins with "<", the reply of each server. It returns
// what became of them.
func (s shortService) send(r *rig, random *rand.Rand, p ipPacket, flags string) (seen []string) {
	one := func(port int, p ipPacket) {
		if random.IntN(32) == 0 {
			port = r.front + r.back - port
		}

		in := p.frame(r.t)
		verdict, out, err := r.run(port, in, true)
		if s.vip.Is4() && len(out) > len(in) && out[20] == 0 {
			out[18], out[19], out[24], out[25] = 0, 0, 0, 0 // without DF, an outer header has a random ID
		}

		seen = append(seen, fmt.Sprintf("%.80x -> %d %.120x %v", in, verdict, out, err))
	}

	if flags == "" || flags[0] != '<' {
		p.flags = flags
		one(r.front, p)
		return seen
	}

	for _, d := range s.servers {
		if d.Forwarding == lvs.Masquerade {
			reply := s.reply(lvs.TCP)
			reply.from, reply.to, reply.flags = d.Addr, p.from, flags[1:]
			one(r.back, reply)
		}
	}

	return seen
}

// inLanes returns how many packets have taken a lane.
func (r *rig) inLanes() (n uint64) {
	counted, err := laneCounters(r.objects.Lanes)
	must.NoError(r.t, err)
	for _, count := range counted {
		n += count
	}
	return n
}

// TestQuickWholeConnection checks that every packet of a short connection takes the short path,
// also with an access rule, and that a new rule applies to the next packet.
func TestQuickWholeConnection(t *testing.T) {
	r := newScene(t)
	f := families[0]
	send := func(flags string) uint32 {
		p := f.request(lvs.TCP, routePort)
		p.flags = flags
		verdict, _ := r.receive(r.front, p.frame(t))
		return verdict
	}

	rule := lvs.AccessRule{Source: netip.PrefixFrom(f.client, 32)}
	must.NoError(t, r.table.setAccessRules([]lvs.AccessRule{rule}))

	for range 2 { // a server's first two packets look up its hop
		r.follow(flow{lvs.TCP, netip.AddrPortFrom(f.router, 2), f.service(lvs.TCP, routePort).Addr}, flagSYN)
	}

	for _, flags := range []string{"S", "A", "A", "FA", "A"} {
		send(flags)
	}

	rules, err := r.table.AccessRules()
	must.NoError(t, err)
	if n := r.inLanes(); n != 5 || rules[0].Hits != 5 {
		t.Errorf("%d packets took a lane and the rule has %d hits, want 5 and 5", n, rules[0].Hits)
	}

	rule.Deny = true
	for range 2 { // the second list is in the half that had the first rule
		must.NoError(t, r.table.setAccessRules([]lvs.AccessRule{rule}))
	}

	if verdict := send("A"); verdict != xdpDrop {
		t.Errorf("verdict %d after a rule denied the client, want a drop", verdict)
	}
}

// TestCredit checks that the count of connections is exact while a CPU holds credit.
func TestCredit(t *testing.T) {
	const size = 1 << 15
	r := newRig(t, size)
	f := families[0]
	service := f.service(lvs.TCP, routePort)
	r.addService(service, f.destination(routePort, lvs.DirectRoute, 1))

	flows := clients(service, 0, 30)
	for i, f := range flows {
		r.follow(f, flagSYN)
		n, err := connectionsInUse(r.objects.Pool, r.objects.Credits)
		must.NoError(t, err)
		if int(n) != i+1 || int(r.pool().HalfOpen) != i+1 {
			t.Fatalf("after %d SYNs: %d connections, %d half-open", i+1, n, r.pool().HalfOpen)
		}
	}

	for _, f := range flows {
		r.establish(f)
	}

	credit, err := totalCredit(r.objects.Credits)
	must.NoError(t, err)
	if r.pool().HalfOpen != 0 || credit.HalfOpen > size/2048 {
		t.Errorf("%d half-open connections and %d on credit, want 0 and at most %d",
			r.pool().HalfOpen, credit.HalfOpen, size/2048)
	}
}

// nthEndpoint returns endpoint number n. It counts through the given number of addresses, and then moves to the next
// port.
func nthEndpoint(first netip.Addr, n, addresses int) netip.AddrPort {
	bytes := first.AsSlice()
	bytes[len(bytes)-1] += byte(n % addresses)
	addr, _ := netip.AddrFromSlice(bytes)
	return netip.AddrPortFrom(addr, uint16(routePort+n/addresses))
}
