package datapath

import (
	"errors"
	"net"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/loopback"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// The verdicts of an XDP program (enum xdp_action, linux/bpf.h).
const (
	xdpAborted  = 0
	xdpDrop     = 1
	xdpPass     = 2
	xdpTX       = 3
	xdpRedirect = 4
)

// The rig's interfaces. Packets come in by front; clients are behind a router on it, and servers are
// on back.
const (
	frontName = "front"
	backName  = "back"
)

// Its addresses. Neighbours are permanent entries, so that next hops are known at once.
var (
	frontMAC  = net.HardwareAddr{2, 0, 0, 0, 2, 1}
	backMAC   = net.HardwareAddr{2, 0, 0, 0, 3, 1}
	routerMAC = net.HardwareAddr{2, 0, 0, 0, 2, 0xfe}
)

// serverMAC is that of 198.51.100.host and 2001:db8:3::host.
func serverMAC(host byte) net.HardwareAddr { return net.HardwareAddr{2, 0, 0, 0, 3, host} }

// rig is a data path in a network namespace of its own, attached to nothing and pinned nowhere: packets
// are given to the entry program by BPF_PROG_TEST_RUN, and time moves only by turn.
type rig struct {
	t        testing.TB
	objects  *directorObjects
	borrowed *rigObjects
	tc       *tcPrograms // nil if packets come in by XDP
	linear   bool        // at TC, frames come in one piece
	probing  bool        // neighbours get their packet through the kernel as time passes: see postponeProbes
	table    *Table
	front    int // interface index
	back     int
	now      uint32 // clock, ms
}

// newRig makes one with a table of that many connections. The director is 192.0.2.1 and 2001:db8:2::1
// on front and 198.51.100.1 and 2001:db8:3::1 on back; the way to the clients (203.0.113.0/24 and
// 2001:db8:1::/64) is the router 192.0.2.254, 2001:db8:2::fe. Servers .1 to .250 on back are known.
func newRig(t *testing.T, connections uint32) *rig {
	t.Helper()

	links.Enter(t)
	r := &rig{t: t, now: 1_000_000}
	r.front = rigLink(t, frontName, frontMAC, "192.0.2.1/24", "2001:db8:2::1/64")
	r.back = rigLink(t, backName, backMAC, "198.51.100.1/24", "2001:db8:3::1/64")
	permanent(t, r.front, "192.0.2.254", routerMAC)
	permanent(t, r.front, "2001:db8:2::fe", routerMAC)
	links.AddRoute(t, "203.0.113.0/24", "192.0.2.254")
	links.AddRoute(t, "2001:db8:1::/64", "2001:db8:2::fe")
	addServerNeighbours(t, r.back)
	must.NoError(t, writeSettings(map[string]string{loopback.Sysctls[0]: "1", loopback.Sysctls[1]: "1"}))
	r.borrowed = borrowObjects(t, connections)
	r.objects = r.borrowed.directorObjects
	if atTC(t) {
		r.tc = r.borrowed.programsAtTC(t)
	}

	var err error
	r.table, err = newTable(&r.objects.directorMaps)
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, r.table.unmap()) })

	r.describe(1, r.front, frontMAC)
	r.describe(2, r.back, backMAC)
	r.turn(0)

	return r
}

func rigLink(t *testing.T, name string, mac net.HardwareAddr, cidrs ...string) int {
	t.Helper()

	links.AddVeth(t, name, name+"_peer")
	link := links.Device(t, name)
	must.NoError(t, netlink.LinkSetHardwareAddr(link, mac))

	for _, cidr := range cidrs {
		links.AddAddress(t, name, cidr)
	}

	return link.Attrs().Index
}

// silencePeer stops the MLD reports that a link's far end sends in its first seconds. The data path would count them.
func silencePeer(t *testing.T, name string) {
	t.Helper()
	must.NoError(t, writeSettings(map[string]string{"net/ipv6/conf/" + name + "_peer/disable_ipv6": "1"}))
}

// addServerNeighbours sends all its requests in one message. Waiting for an answer to each request
// would take longer than most tests.
func addServerNeighbours(t *testing.T, index int) {
	t.Helper()

	var requests []byte
	for host := byte(2); host <= 250; host++ {
		for _, f := range families {
			requests = append(requests, neighbourRequest(index, f.host(host).AsSlice(), serverMAC(host))...)
		}
	}

	fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_ROUTE)
	must.NoError(t, err)
	defer unix.Close(fd)

	// The kernel handles the requests before Send returns, and answers only the requests that fail.
	must.NoError(t, unix.Send(fd, requests, 0))

	answer := make([]byte, unix.SizeofNlMsghdr+unix.SizeofNlMsgerr)
	if _, _, err := unix.Recvfrom(fd, answer, unix.MSG_DONTWAIT); !errors.Is(err, unix.EAGAIN) {
		t.Fatalf("add the servers' neighbour entries: answer %x, error %v", answer, err)
	}
}

// neighbourRequest returns the netlink request for a permanent neighbour entry.
func neighbourRequest(index int, ip net.IP, mac net.HardwareAddr) []byte {
	request := nl.NewNetlinkRequest(unix.RTM_NEWNEIGH, unix.NLM_F_CREATE|unix.NLM_F_REPLACE)
	request.AddData(&netlink.Ndmsg{Family: uint8(nl.GetIPFamily(ip)), Index: uint32(index), State: unix.NUD_PERMANENT})
	request.AddData(nl.NewRtAttr(unix.NDA_DST, ip))
	request.AddData(nl.NewRtAttr(unix.NDA_LLADDR, mac))

	return request.Serialize()
}

func permanent(t *testing.T, index int, addr string, mac net.HardwareAddr) {
	t.Helper()
	must.NoError(t, netlink.NeighSet(&netlink.Neigh{
		LinkIndex: index, IP: net.ParseIP(addr), HardwareAddr: mac, State: unix.NUD_PERMANENT,
	}))
}

func (r *rig) describe(row uint32, index int, mac net.HardwareAddr) {
	r.t.Helper()
	d := directorDevice{Ifindex: uint32(index), Mac: macWord(mac), Flags: deviceTakes}
	must.NoError(r.t, r.objects.Devices.Put(row, d))
	must.NoError(r.t, r.objects.IngressMacs.Put(uint32(index), d.Mac))
}

// turn advances the clock by the given milliseconds, and runs the timer once.
func (r *rig) turn(milliseconds uint32) {
	r.t.Helper()

	r.now += milliseconds
	if !r.probing {
		r.postponeProbes()
	}

	code, err := r.objects.TurnTimer.Run(&ebpf.RunOptions{Context: directorTurn{Now: r.now}})
	if err != nil || int32(code) < 0 {
		r.t.Fatalf("turn the timer: code %d, %v", int32(code), err)
	}
}

// postponeProbes forgets the resolved neighbours. Otherwise each would get one packet in five
// seconds through the kernel, which a test run can't follow.
func (r *rig) postponeProbes() {
	r.t.Helper()

	var (
		ticket   uint32
		question directorQuestion
		resolved []uint32
	)

	entries := r.objects.Questions.Iterate()
	for entries.Next(&ticket, &question) {
		if question.Answered != 0 {
			resolved = append(resolved, ticket)
		}
	}

	must.NoError(r.t, entries.Err())
	for _, ticket := range resolved {
		must.NoError(r.t, r.objects.Questions.Delete(ticket))
	}
}

// outcomes returns the counters that are not zero, as "verdict name" to value.
func (r *rig) outcomes() map[string]uint64 {
	r.t.Helper()

	all, err := readCounters(r.objects.Outcomes, r.objects.Lanes)
	must.NoError(r.t, err)

	counted := map[string]uint64{}
	for _, c := range all {
		if c.Value > 0 {
			counted[c.Verdict+" "+c.Name] = c.Value
		}
	}

	return counted
}
