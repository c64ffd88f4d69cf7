package datapath

import (
	"net/netip"
	"slices"
	"testing"
	"time"
	"unsafe"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

const (
	busyTick = 25  // ms
	busyRate = 625 // connections in a tick: the default of batch_rate
)

// A busyScene is one service with four servers, whose clients reach two CPUs.
type busyScene struct {
	*rig
	service lvs.Service
	cpus    [2]int
	clients int
	changed func() // is called after each packet and each turn of the timer
}

type busyCase struct {
	name       string
	scheduler  string
	forwarding lvs.Forwarding
	protocol   lvs.Protocol // 0: TCP
	flags      lvs.ServiceFlags
	equal      bool // the scheduler ignores weights
	large      bool // the test has over 20,000 connections
	everyday   bool
}

// busyWeights are the servers' weights, in the order of realServer.
var busyWeights = []int32{1, 2, 3, 4}

func newBusyScene(t *testing.T, c busyCase, upper uint32) *busyScene {
	t.Helper()

	size := uint32(1 << 15)
	if c.large {
		size = 1 << 19
	}

	s := &busyScene{rig: newRig(t, size), cpus: twoCPUs(t), changed: func() {}}
	if c.protocol == 0 {
		c.protocol = lvs.TCP
	}

	s.service = lvs.Service{ServiceKey: families[0].service(c.protocol, schedulePort), Scheduler: c.scheduler, Flags: c.flags}
	if c.flags&lvs.Persistent != 0 {
		s.service.ServiceKey = families[1].service(c.protocol, schedulePort) // each client needs an address
		s.service.Timeout = time.Minute
		s.service.Netmask = netip.MustParseAddr("ffff:ffff:ffff:ffff:ffff:ffff:ffff:ffff")
	}

	if c.forwarding == lvs.FullNAT {
		s.service.Local = lvs.NewLocalAddresses(families[0].host(localHost))
	}

	must.NoError(t, s.table.AddService(s.service))
	for i, weight := range busyWeights {
		d := lvs.Destination{Addr: realServer(i, s.service.Family), Forwarding: c.forwarding, Weight: weight, Upper: upper}
		must.NoError(t, s.table.AddDestination(s.service.ServiceKey, d))
	}

	s.tune("half_open_max", "100")
	return s
}

// onCPU moves the test to the first or the second CPU. The rig has locked its thread, which ends with the test.
func (s *busyScene) onCPU(n int) {
	var set unix.CPUSet
	set.Set(s.cpus[n%2])
	must.NoError(s.t, unix.SchedSetaffinity(0, &set))
}

// next returns the flow of a new client.
func (s *busyScene) next() flow {
	s.clients++
	from := netip.AddrFrom4([4]byte{203, 0, 113, byte(s.clients)})
	if s.service.Family == lvs.IPv6 {
		from = netip.AddrFrom16([16]byte{0x20, 0x01, 0x0d, 0xb8, 0, 1, 14: byte(s.clients >> 8), 15: byte(s.clients)})
	}
	return flow{s.service.Protocol, netip.AddrPortFrom(from, uint16(1024+s.clients>>8)), s.service.Addr}
}

// send sends packets with these flags from a new client.
func (s *busyScene) send(flags ...byte) {
	f := s.next()
	for _, flag := range flags {
		s.follow(f, flag)
		s.changed()
	}
}

// ticks sends so many connections to each CPU in each tick.
func (s *busyScene) ticks(n, each int, flags ...byte) {
	for range n {
		for cpu := range s.cpus {
			s.onCPU(cpu)
			for range each {
				s.send(flags...)
			}
		}

		s.turn(busyTick)
		s.changed()
	}
}

// servers returns the servers in the order of busyWeights.
func (s *busyScene) servers() []lvs.Destination {
	state, err := s.table.Service(s.service.ServiceKey)
	must.NoError(s.t, err)
	slices.SortFunc(state.Destinations, func(a, b lvs.Destination) int { return a.Addr.Compare(b.Addr) })
	return state.Destinations
}

type cacheLine = [64]byte

func linesOf[T any](values []T) []cacheLine {
	size := len(values) * int(unsafe.Sizeof(values[0]))
	return unsafe.Slice((*cacheLine)(unsafe.Pointer(&values[0])), (size+63)/64)
}

// countWrites counts from now on how many packets and turns of the timer change each cache line of the service and its
// servers. The function that it returns gives the highest count, and the line's map.
func (s *busyScene) countWrites() func() (int, string) {
	_, row, err := s.table.find(s.service.ServiceKey)
	must.NoError(s.t, err)

	slots := int(s.table.control.at(0).LastDest) + 1
	chunks := s.table.head(row.Block).Chunks
	shared := map[string][]cacheLine{
		directorMapBlocks:         linesOf(s.table.blocks.first(int(row.Block + chunks))[row.Block:]),
		directorMapDests:          linesOf(s.table.dests.first(slots)),
		directorMapDestConns:      linesOf(s.table.destConns.first(slots)),
		directorMapDestPersistent: linesOf(s.table.destPersistent.first(slots)),
		directorMapDirtyGroups:    linesOf(s.table.dirty.first(int(row.Id) + 1)),
	}

	seen := map[string][]cacheLine{}
	writes := map[*cacheLine]int{}

	for name, lines := range shared {
		seen[name] = slices.Clone(lines)
	}

	most := 0
	where := ""
	s.changed = func() {
		for name, lines := range shared {
			for i, last := range seen[name] {
				if line := &lines[i]; *line != last {
					seen[name][i] = *line
					writes[line]++
					if writes[line] > most {
						most = writes[line]
						where = name
					}
				}
			}
		}
	}

	return func() (int, string) { return most, where }
}
