//go:build fleet

package ecmp

import (
	"net/netip"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

func TestECMP(t *testing.T) {
	for _, mode := range []lab.Mode{lab.DR, lab.TUN} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()

			s := newSite(t, mode, 3, variant{withoutRS3: true})
			s.subtest("a server that one director lacks", (*site).lackingServer) // all have rs3 afterwards
			s.subtest("young connections", (*site).young)
			s.subtest("path MTU", (*site).pathMTU)
			s.subtest("fragments", (*site).fragments)
			s.subtest("persistence", (*site).persistence)
			s.subtest("a server that one director has lost", (*site).lostServer)
		})
	}
}

// young moves connections that have just begun, while the hosts have the VIPs and would reset them.
func (s *site) young() {
	for _, node := range s.Directors {
		for _, vip := range s.Topology.VIPs {
			s.run(node, "ip address add %v dev lo", vip)
			defer s.run(node, "ip address del %v/%d dev lo", vip, vip.BitLen())
		}
	}

	old := s.dialAll(50, wlcPort)
	for i := range 4 {
		young := append(s.dialAll(10, wlcPort), s.dialAll(10, mhPort)...)
		s.via(s.Directors[:2+i%2]...)
		s.whole("young", young)
		s.whole("old", old)
	}
}

// persistence opens six connections of each client at once, as a browser does.
func (s *site) persistence() {
	for _, vip := range s.Topology.VIPs {
		used := map[byte]bool{}
		for _, client := range s.newClients(vip, 101, 30) {
			servers := s.whole("persistent", s.dial(6, client, netip.AddrPortFrom(vip, persistentPort)))
			used[servers[0]] = true
			if strings.Trim(servers, servers[:1]) != "" {
				s.t.Errorf("%v reaches the servers %s", client, servers)
			}
		}

		if len(used) != len(lab.Servers) {
			s.t.Errorf("the clients of %v reach %d servers", vip, len(used))
		}
	}
}

// lackingServer moves connections to a director that gets their server later. They wait, although
// mh would pick another.
func (s *site) lackingServer() {
	first, last := s.Directors[0], s.Directors[2]
	s.reload(variant{}, first)
	s.via(first)

	conns := s.dialAll(30, mhPort)
	want := s.whole("before", conns)
	s.await("the lack is reported", func() bool { return s.syncOf(last).Stranded >= strings.Count(want, "3") })
	s.via(last)

	got := make(chan string, 1)
	go func() { got <- ask(conns, 1) }()
	s.await("packets are held back", func() bool { return len(got) > 0 || s.dropsAwaited(last) })
	s.reload(variant{}, s.Directors...)
	if got := <-got; got != want || !strings.Contains(want, "3") {
		s.t.Errorf("the servers were %s, and are %s", want, got)
	}

	s.await("the lack is over", func() bool { return s.syncOf(last).Stranded == 0 })
}

// dropsAwaited reports whether a director drops packets of unknown connections at the moment.
func (s *site) dropsAwaited(node string) bool {
	before := s.counter(node, "await")
	time.Sleep(300 * time.Millisecond)
	return s.counter(node, "await") != before
}

// counter returns a counter of packets, as drover datapath status prints it.
func (s *site) counter(node, name string) string {
	s.t.Helper()

	for line := range strings.Lines(s.run(node, "drover datapath status --all")) {
		if words := strings.Fields(line); len(words) > 2 && words[1] == name {
			return words[2]
		}
	}

	s.t.Fatalf("%s has no counter %s", node, name)
	return ""
}

// lostServer fails the checks of rs2 on one director. That director carries the others' connections
// to rs2 meanwhile, and hashes as they do afterwards, which shows without sync.
func (s *site) lostServer() {
	first, second := s.Directors[0], s.Directors[1]
	idle := func() int {
		return len(regexp.MustCompile(`(Route|Tunnel) +0 `).FindAllString(s.run(second, "ipvsadm -Ln"), -1))
	}

	// In each family, three TCP services of ours have rs2, and so has the one of package fleet.
	const inServices = 2 * 4
	blackhole := func(verb string) {
		for _, vip := range s.Topology.VIPs {
			s.run("rs2", "ip route %s blackhole %v", verb, s.Front(second, vip))
		}
	}

	s.via(first)
	conns := s.dialAll(30, wlcPort)
	blackhole("add")
	s.await("rs2 has weight 0", func() bool { return idle() == inServices })
	s.via(second)
	if servers := s.whole("to the failed server", conns); !strings.Contains(servers, "2") {
		s.t.Errorf("no connection leads to rs2: %s", servers)
	}
	if servers := s.whole("new", s.dialAll(30, mhPort)); strings.Contains(servers, "2") {
		s.t.Errorf("new connections reach rs2: %s", servers)
	}

	blackhole("del")
	s.await("rs2 is back", func() bool { return idle() == 0 })

	s.reload(variant{noSync: true}, s.Directors...)
	s.via(first)
	conns = s.dialAll(500, mhPort)
	s.whole("before", conns)
	s.via(second)
	s.whole("without sync", conns)
}

// TestSoakEightDirectors hands busy connections from one director to the next, and leaves them at
// each for longer than a bystander's copy would last.
func TestSoakEightDirectors(t *testing.T) {
	const established = 12 * time.Second
	s := newSite(t, lab.DR, 8, variant{more: "global_defs {\nlvs_timeouts tcp 12\n}\n"})
	s.via(s.Directors...)

	conns := s.dialAll(100, wlcPort)
	want := s.whole("at first", conns)
	for i, node := range s.Directors {
		s.via(node)
		if i%2 == 1 { // the former owner returns with its old table
			must.NoError(t, s.StopServer(t.Context(), s.Directors[i-1]))
		}

		for began := time.Now(); time.Since(began) < established*5/4; time.Sleep(time.Second) {
			if got := s.whole("at "+node, conns); got != want {
				t.Fatalf("at %s: the servers were %s, and are %s", node, want, got)
			}
			if i%2 == 1 && time.Since(began) > established/2 {
				must.NoError(t, s.StartServer(t.Context(), s.Directors[i-1]))
			}
		}
	}
}
