package firewall

import (
	"encoding/binary"
	"errors"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/gopacket/gopacket"
	"github.com/gopacket/gopacket/layers"
	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// A kernel is a network namespace with the VIPs, whose netfilter judges probes. The probes come in through TUN devices,
// where the kernel handles a packet before the write returns. So a packet that has not arrived by then was denied.
type kernel struct {
	t         *testing.T
	devices   map[string]int
	receivers map[[2]int]int // raw sockets, by family and protocol
	sent      uint16
	strict    bool // the firewall may have a reverse path filter
}

var probedInterfaces = []string{"in0", "in1", "dmz0"}

// inNamespace runs f on a thread in a new network namespace.
func inNamespace(t *testing.T, f func(*kernel)) {
	t.Helper()

	need.Root(t)

	runtime.LockOSThread()
	home, err := netns.Get()
	must.NoError(t, err)
	defer home.Close()

	made, err := netns.New()
	must.NoError(t, err)
	defer func() {
		must.NoError(t, errors.Join(netns.Set(home), made.Close()))
		runtime.UnlockOSThread()
	}()

	k := &kernel{t: t, devices: map[string]int{}, receivers: map[[2]int]int{}}
	for _, name := range []string{"all", "default"} {
		must.NoError(t, os.WriteFile("/proc/sys/net/ipv4/conf/"+name+"/rp_filter", []byte("0"), 0o644))
	}

	setup := "link set lo up\naddress add 2001:db8::10/128 dev lo nodad\n"
	for _, last := range "0123456" {
		setup += "address add 192.0.2.1" + string(last) + "/32 dev lo\n"
	}

	for i, name := range probedInterfaces {
		fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0)
		must.NoError(t, err)
		defer unix.Close(fd)

		request, err := unix.NewIfreq(name)
		must.NoError(t, err)
		request.SetUint16(unix.IFF_TUN | unix.IFF_NO_PI)
		must.NoError(t, unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
		k.devices[name] = fd

		via := " dev " + name + " metric " + string(rune('1'+i)) + "\n"
		setup += "link set " + name + " up\nroute add 203.0.113.0/24" + via + "route add 198.51.100.0/24" + via + "route add 2001:db8::/32" + via
	}

	k.run(setup, "ip", "-batch", "-")

	for _, family := range []int{unix.AF_INET, unix.AF_INET6} {
		for _, protocol := range []int{unix.IPPROTO_TCP, unix.IPPROTO_UDP} {
			fd, err := unix.Socket(family, unix.SOCK_RAW|unix.SOCK_CLOEXEC|unix.SOCK_NONBLOCK, protocol)
			must.NoError(t, err)
			defer unix.Close(fd)
			must.NoError(t, unix.SetsockoptInt(fd, unix.SOL_SOCKET, unix.SO_RCVMARK, 1))
			k.receivers[[2]int{family, protocol}] = fd
		}
	}

	// The kernel adds the local route of an IPv6 address in the background.
	from := netip.MustParseAddrPort("[2001:db8:1::1]:0")
	to := netip.MustParseAddrPort("[2001:db8::10]:9")
	for deadline := time.Now().Add(time.Minute); ; time.Sleep(time.Millisecond) {
		if _, arrived := k.probe(lvs.MarkedPacket{Protocol: lvs.UDP, From: from, To: to, Interface: "in0"}); arrived {
			break
		}
		if time.Now().After(deadline) {
			t.Fatal("no probe arrives without a firewall")
		}
	}

	f(k)
}

// run runs a program in the namespace.
func (k *kernel) run(stdin string, command ...string) {
	k.t.Helper()
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdin = strings.NewReader(stdin)
	if out, err := cmd.CombinedOutput(); err != nil {
		k.t.Fatalf("%v: %v: %s\n%s", command, err, out, stdin)
	}
}

// probe sends the first packet of a connection, and returns its mark if it passes netfilter.
// Without a source port it takes a fresh one. Source ports, hop limits and ECN vary from probe to
// probe.
func (k *kernel) probe(p lvs.MarkedPacket) (mark uint32, arrived bool) {
	k.t.Helper()

	k.sent++
	from := p.From.Port()
	if from == 0 {
		from = 10000 + k.sent%2*30000 + k.sent/2
	}

	var network interface {
		gopacket.NetworkLayer
		gopacket.SerializableLayer
	}

	family := unix.AF_INET
	hops := uint8(10 + k.sent%3*50)

	src := p.From.Addr().AsSlice()
	dst := p.To.Addr().AsSlice()
	protocol := layers.IPProtocol(p.Protocol)
	network = &layers.IPv4{Version: 4, TTL: hops, Protocol: protocol, SrcIP: src, DstIP: dst}
	if p.To.Addr().Is6() {
		family = unix.AF_INET6
		network = &layers.IPv6{Version: 6, HopLimit: hops, NextHeader: protocol, SrcIP: src, DstIP: dst}
	}

	var transport interface {
		gopacket.SerializableLayer
		SetNetworkLayerForChecksum(gopacket.NetworkLayer) error
	} = &layers.UDP{SrcPort: layers.UDPPort(from), DstPort: layers.UDPPort(p.To.Port())}

	ecn := k.sent%5 == 0
	if p.Protocol == lvs.TCP {
		transport = &layers.TCP{SrcPort: layers.TCPPort(from), DstPort: layers.TCPPort(p.To.Port()), SYN: true, ECE: ecn, CWR: ecn, Window: 1000}
	}

	must.NoError(k.t, transport.SetNetworkLayerForChecksum(network))
	buffer := gopacket.NewSerializeBuffer()
	must.NoError(k.t, gopacket.SerializeLayers(buffer, gopacket.SerializeOptions{FixLengths: true, ComputeChecksums: true}, network, transport))

	_, err := unix.Write(k.devices[p.Interface], buffer.Bytes())
	must.NoError(k.t, err)

	data, control := make([]byte, 256), make([]byte, 256)
	_, n, _, _, err := unix.Recvmsg(k.receivers[[2]int{family, int(p.Protocol)}], data, control, 0)
	if errors.Is(err, unix.EAGAIN) {
		return 0, false
	}

	must.NoError(k.t, err)
	messages, err := unix.ParseSocketControlMessage(control[:n])
	must.NoError(k.t, err)

	for _, m := range messages {
		if m.Header.Level == unix.SOL_SOCKET && m.Header.Type == unix.SO_MARK {
			mark = binary.NativeEndian.Uint32(m.Data)
		}
	}

	return mark, true
}

// routeBack routes the packet's source through its interface, as for a real client. firewalld tests that for IPv6.
func (k *kernel) routeBack(p lvs.MarkedPacket) {
	if !k.strict || p.From.Addr().Is4() {
		return
	}

	link, err := netlink.LinkByName(p.Interface)
	must.NoError(k.t, err)
	to := &net.IPNet{IP: p.From.Addr().AsSlice(), Mask: net.CIDRMask(128, 128)}
	must.NoError(k.t, netlink.RouteReplace(&netlink.Route{LinkIndex: link.Attrs().Index, Dst: to}))
}

var probedSources = []string{
	"203.0.113.1", "203.0.113.20", "203.0.113.65", "203.0.113.66", "203.0.113.67", "203.0.113.100", "203.0.113.200", "198.51.100.7",
	"2001:db8:1::1", "2001:db8:1::66", "2001:db8:1:1::1", "2001:db8:2::1",
}

// probesFor returns packets from each source, on each interface.
func probesFor(s lvs.ServiceKey) (probes []lvs.MarkedPacket) {
	ports := []uint16{s.Addr.Port()}
	if ports[0] == 0 {
		ports = []uint16{53, 80, 9999}
	}

	for _, text := range probedSources {
		from := netip.AddrPortFrom(netip.MustParseAddr(text), 0)
		for _, in := range probedInterfaces {
			for _, port := range ports {
				if lvs.FamilyOf(from.Addr()) == s.Family {
					probes = append(probes, lvs.MarkedPacket{Protocol: s.Protocol, From: from, To: netip.AddrPortFrom(s.Addr.Addr(), port), Interface: in})
				}
			}
		}
	}

	return probes
}

// A comparison counts what compareAccess has seen.
type comparison struct {
	allowed, denied int
	unchanged       []string // services
}

// compareAccess imports the namespace's firewall. The rules must deny the same probes as netfilter,
// or none if the import has reported the service. about describes the firewall.
func (k *kernel) compareAccess(host Host, about string) (c comparison) {
	k.t.Helper()

	ruleset, err := Read(k.t.Context())
	if err != nil {
		k.t.Fatalf("%v\n%s", err, about)
	}

	rules, report, err := ruleset.Access(host)
	must.NoError(k.t, err)

	for _, s := range host.Services {
		reported := strings.Contains(strings.Join(lines(report.Skipped), "\n"), "service "+s.String()+": left unchanged")
		if reported {
			c.unchanged = append(c.unchanged, s.String())
		}

		for _, p := range probesFor(s) {
			k.routeBack(p)
			_, arrived := k.probe(p)
			denied := lvs.Denied(rules, p, time.Time{})
			switch {
			case reported && !denied:
			case reported && s.Addr.Port() != 0, denied == arrived:
				k.t.Fatalf("%+v: netfilter allows it: %t, the import: %t\n%s\n%s",
					p, arrived, !denied, about, strings.Join(describe(rules, report), "\n"))
			case denied:
				c.denied++
			default:
				c.allowed++
			}
		}
	}

	return c
}

// compareMarks imports the namespace's marks. The rules must give each probe netfilter's mark, or
// none if the import has left a rule out. It returns how many probes they mark.
func (k *kernel) compareMarks(probes []lvs.MarkedPacket, about string) (marked int, report Report) {
	k.t.Helper()

	ruleset, err := Read(k.t.Context())
	must.NoError(k.t, err)
	rules, report, err := ruleset.Marks(probedInterfaces)
	must.NoError(k.t, err)

	for _, p := range probes {
		if p.From.Port() == 0 {
			p.From = netip.AddrPortFrom(p.From.Addr(), 20000+k.sent%2*30000+k.sent/2)
		}

		want, arrived := k.probe(p)
		got := lvs.Mark(rules, p)
		if arrived && got != want && (got != 0 || report.Skipped.Count == 0) {
			k.t.Fatalf("%+v: mark %#x by netfilter, %#x by the import\n%s\n%+v\n%s",
				p, want, got, about, rules, strings.Join(lines(report.Skipped), "\n"))
		}
		if arrived && got != 0 {
			marked++
		}
	}

	return marked, report
}
