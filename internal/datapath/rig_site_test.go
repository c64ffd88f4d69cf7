package datapath

import (
	"net"
	"net/netip"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/cilium/ebpf"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// A site is a rig whose programs are attached, with the kernel's TCP on either side. At TC its links have all
// offloads, so packets are GSO packets with unfinished checksums.
type site struct {
	*rig
	client, server func(func())  // run a function in that machine's namespace
	port           uint16        // of the last service
	skipped        atomic.Uint32 // ms by which the clock is ahead
}

func eachHook(t *testing.T, test func(t *testing.T, s *site)) {
	for _, hook := range []pins.Hook{pins.XDP, pins.TC} {
		t.Run(string(hook), func(t *testing.T) { test(t, newSite(t, hook)) })
	}
}

func newSite(t *testing.T, hook pins.Hook) *site {
	t.Helper()
	need.Programs(t, "ip", "ethtool", "nft")

	s := &site{rig: newRig(t, spliceConnections), port: masqPort}
	s.client = s.machine(t, frontName, routerMAC, hook, func(f family) []netip.Addr { return []netip.Addr{f.router, f.client} })
	s.server = s.machine(t, backName, serverMAC(2), hook, func(f family) []netip.Addr { return []netip.Addr{f.server} })
	s.client(func() {
		shell(t, "ip route add 192.0.2.100 via 192.0.2.1 src 203.0.113.10; ip route add 2001:db8:2::100 via 2001:db8:2::1 src 2001:db8:1::10")
	})
	s.server(func() { shell(t, "ip route add default via 198.51.100.1; ip route add default via 2001:db8:3::1") })
	links.AddAddress(t, backName, families[0].host(localHost).String()+"/32")
	links.AddAddress(t, backName, families[1].host(localHost).String()+"/128")

	tc := s.borrowed.programsAtTC(t)
	attachAtIngress(t, tc.SendSegment, "lo")

	for row, name := range []string{frontName, backName} {
		device := links.Device(t, name)
		if hook == pins.XDP {
			attachAtIngress(t, tc.TakeFromXdp, name)
			must.NoError(t, netlink.LinkSetXdpFdWithFlags(device, s.objects.DroverXdp.FD(), unix.XDP_FLAGS_DRV_MODE))
			t.Cleanup(func() { must.NoError(t, netlink.LinkSetXdpFdWithFlags(device, -1, unix.XDP_FLAGS_DRV_MODE)) })
			// A veth takes no frames from XDP unless its peer has a program too.
			must.NoError(t, s.objects.Devices.Put(uint32(row+1), directorDevice{Ifindex: uint32(device.Attrs().Index), Mac: macWord(device.Attrs().HardwareAddr)}))
		} else {
			attachAtIngress(t, tc.DroverTc, name)
		}

		must.NoError(t, netlink.FilterAdd(&netlink.BpfFilter{
			FilterAttrs: netlink.FilterAttrs{LinkIndex: device.Attrs().Index, Parent: netlink.HANDLE_MIN_EGRESS, Protocol: unix.ETH_P_ALL},
			Fd:          tc.LeaveByInterface.FD(), DirectAction: true,
		}))
	}

	s.runClock(t)
	return s
}

// machine moves the far end of one of the rig's links into a namespace of its own.
func (s *site) machine(t *testing.T, link string, mac net.HardwareAddr, hook pins.Hook, addresses func(family) []netip.Addr) func(func()) {
	t.Helper()

	in := links.Other(t)
	name := link + "_peer"
	var there netns.NsHandle
	in(func() { there, _ = netns.Get() })
	defer there.Close()

	must.NoError(t, netlink.LinkSetHardwareAddr(links.Device(t, name), mac))
	must.NoError(t, netlink.LinkSetNsFd(links.Device(t, name), int(there)))

	in(func() {
		must.NoError(t, netlink.LinkSetUp(links.Device(t, name)))
		for i, bits := range []string{"/24", "/64"} {
			for _, a := range addresses(families[i]) {
				links.AddAddress(t, name, a.String()+bits)
			}
		}

		if hook == pins.XDP {
			shell(t, "ethtool -K "+name+" tx off")
		}
	})

	return in
}

// runClock turns the timer as time passes. The director also sends a datagram each time, as its health checks would.
func (s *site) runClock(t *testing.T) {
	check, err := net.ListenUDP("udp4", nil)
	must.NoError(t, err)

	var running sync.WaitGroup
	begin := time.Now()
	ticker := time.NewTicker(20 * time.Millisecond)
	done := make(chan struct{})
	running.Go(func() {
		for {
			select {
			case <-done:
				return
			case <-ticker.C:
			}

			now := directorTurn{Now: s.now + s.skipped.Load() + uint32(time.Since(begin).Milliseconds())}
			if _, err := s.objects.TurnTimer.Run(&ebpf.RunOptions{Context: now}); err != nil {
				t.Errorf("turn the timer: %v", err)
			}

			_, _ = check.WriteToUDPAddrPort([]byte("ping"), netip.AddrPortFrom(families[0].server, 9)) // the next one follows
		}
	})
	t.Cleanup(func() {
		close(done)
		running.Wait()
		ticker.Stop()
		check.Close()
	})
}

// shell runs commands in the calling thread's namespace, and returns their output.
func shell(t *testing.T, commands string) string {
	t.Helper()
	return must.Run(t, "sh", "-ec", commands)
}

// filter loads nftables rules for what the calling thread's machine receives.
func filter(t *testing.T, rules []string) {
	t.Helper()
	shell(t, "nft 'table inet test { chain in { type filter hook prerouting priority 0; "+strings.Join(rules, "; ")+"; }; }'")
}

// addPool adds a service on a port of its own, and returns its address. The server gets it on the same port.
func (s *site) addPool(p splicePool, flags lvs.ServiceFlags) netip.AddrPort {
	s.port++
	service := lvs.Service{ServiceKey: p.front.service(lvs.TCP, s.port), Scheduler: "rr", Flags: flags}
	if p.forwarding == lvs.FullNAT {
		service.Local = lvs.NewLocalAddresses(p.back.host(localHost))
	}

	s.addFullNAT(service, p.back.destination(s.port, p.forwarding, 1))
	return service.Addr
}

// serve runs handle for each connection to a port of the server, until the test ends.
func (s *site) serve(t *testing.T, port uint16, handle func(net.Conn)) {
	t.Helper()

	var l net.Listener
	var err error
	s.server(func() { l, err = net.Listen("tcp", netip.AddrPortFrom(netip.IPv6Unspecified(), port).String()) })
	must.NoError(t, err)
	t.Cleanup(func() { l.Close() })

	go func() {
		for c, err := l.Accept(); err == nil; c, err = l.Accept() {
			go func() {
				defer c.Close()
				_ = c.SetDeadline(time.Now().Add(waitTimeout)) // it is open
				handle(c)
			}()
		}
	}()
}

// dial connects from the client. Call it on a goroutine of its own, whose thread it takes.
func (s *site) dial(to netip.AddrPort, timeout time.Duration) (c net.Conn, err error) {
	runtime.LockOSThread()
	s.client(func() { c, err = net.DialTimeout("tcp", to.String(), timeout) })
	if err != nil {
		return nil, err
	}
	return c, c.SetDeadline(time.Now().Add(waitTimeout))
}

func tcpInfo(c net.Conn) (info *unix.TCPInfo, err error) {
	raw, err := c.(*net.TCPConn).SyscallConn()
	if err != nil {
		return nil, err
	}
	if err := raw.Control(func(fd uintptr) { info, err = unix.GetsockoptTCPInfo(int(fd), unix.IPPROTO_TCP, unix.TCP_INFO) }); err != nil {
		return nil, err
	}

	return info, err
}
