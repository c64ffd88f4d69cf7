package realserver

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cilium/ebpf/link"
	"github.com/vishvananda/netlink"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// newServerWithCard is newServer, but the choice of hooks takes each veth whose name begins with
// "eth" for a network card. eth0 has a carrier.
func newServerWithCard(t *testing.T) Config {
	t.Helper()
	cfg := newServer(t)
	must.NoError(t, netlink.LinkSetUp(links.Device(t, "eth0_peer")))

	t.Cleanup(func() { readDevices = pins.ReadDevices })
	readDevices = func() (*pins.Devices, error) {
		devices, err := pins.ReadDevices()
		if err != nil {
			return nil, err
		}

		for _, device := range devices.All {
			if strings.HasPrefix(device.Attrs().Name, "eth") {
				device.Attrs().ParentDev = "0000:00:03.0"
			}
		}

		return devices, nil
	}
	return cfg
}

// withHook returns the Config of a command that names a hook.
func withHook(cfg Config, hook pins.Hook) Config {
	cfg.Hook = hook
	return cfg
}

func hooksOf(s *Status) (all []string) {
	for _, i := range s.Interfaces {
		all = append(all, fmt.Sprintf("%s %s: %s", i.Name, i.Hook, i.Why))
	}
	return all
}

// xdpLinkID identifies the attachment that eth0 had at first. A new one may have reset a card.
func xdpLinkID(t *testing.T) (id link.ID) {
	t.Helper()

	must.NoError(t, pins.With(pins.RealServer, false, func(folder string) error {
		l, err := link.LoadPinnedLink(filepath.Join(folder, "link_eth0"), nil)
		if err != nil {
			return err
		}
		defer l.Close()

		info, err := l.Info()
		if err == nil {
			id = info.ID
		}
		return err
	}))

	return id
}

func TestCardKeepsXDP(t *testing.T) {
	cfg := newServerWithCard(t)
	cfg.Interfaces = nil
	must.NoError(t, UpEarly(Config{VIPs: cfg.VIPs, Record: cfg.Record})) // as at a boot

	check(t, "hooks", []string{"eth0 xdp: its driver has XDP"}, hooksOf(up1(t, cfg)))
	check(t, "partner", []string{"drover_decap_rest"}, ingressOf(t, "eth0").Before)
	first := xdpLinkID(t)

	up1(t, cfg)
	check(t, "link after another Up", first, xdpLinkID(t))

	for _, rename := range [][2]string{{"eth0", "eth7"}, {"eth0_peer", "eth7_peer"}} {
		must.Run(t, "ip", "link", "set", rename[0], "down")
		must.Run(t, "ip", "link", "set", rename[0], "name", rename[1], "up")
	}
	addLink(t, "eth0", "198.51.100.12/24")
	must.Run(t, "ip", "address", "flush", "eth7")
	check(t, "interfaces", []string{"eth7 xdp", "eth0 xdp"}, attachedTo(up1(t, cfg)))
	check(t, "link of a renamed card without an address", first, xdpLinkID(t))
}

// TestCardLosesXDP: only an automatic choice keeps a card that it would not choose again.
func TestCardLosesXDP(t *testing.T) {
	cfg := newServerWithCard(t)
	addLink(t, "eth1")

	cfg.Interfaces = []string{"eth0", "eth1"}
	check(t, "interfaces", []string{"eth0 xdp", "eth1 xdp"}, attachedTo(up1(t, cfg)))

	cfg.Interfaces = []string{"eth0"}
	check(t, "without the name", []string{"eth0 xdp"}, attachedTo(up1(t, cfg)))

	clampOnly := Config{VIPs: cfg.VIPs, Record: cfg.Record, ClampMSS: true}
	check(t, "without the tunnel", 0, len(up1(t, clampOnly).Interfaces))
}

// TestCardKeepsTC begins as 0.3.0 left a card: at TC, and without a note of why.
func TestCardKeepsTC(t *testing.T) {
	cfg := newServerWithCard(t)
	check(t, "hooks", []string{"eth0 tc: you chose it"}, hooksOf(up1(t, withHook(cfg, pins.TC))))
	saved, err := SavedConfig(cfg.Record)
	must.NoError(t, err)
	check(t, "saved hook", pins.TC, saved.Hook)

	rec, err := readRecord(cfg.Record)
	must.NoError(t, err)
	rec.Hooks = hookNotes{}
	must.NoError(t, rec.write(cfg.Record))

	s := up1(t, cfg)
	check(t, "hooks", []string{"eth0 tc: attaching XDP may reset its link"}, hooksOf(s))
	check(t, "remedy", []string{"drover realserver up --keep --vip 192.0.2.100 --hook auto"}, s.Interfaces[0].Remedy)

	check(t, "hooks", []string{"eth0 xdp: its driver has XDP"}, hooksOf(up1(t, withHook(cfg, pins.Auto))))
	check(t, "hooks", []string{"eth0 tc: you chose it"}, hooksOf(up1(t, withHook(cfg, pins.TC))))
	check(t, "hooks of the next Up", []string{"eth0 tc: you chose it"}, hooksOf(up1(t, cfg)))
	check(t, "programs at ingress", []string{"drover_decap_tc"}, ingressOf(t, "eth0").Before)
}

// TestServingCardGetsTC adds a tunnel to a server whose card carries clients already.
func TestServingCardGetsTC(t *testing.T) {
	cfg := newServerWithCard(t)
	up1(t, Config{VIPs: cfg.VIPs, Record: cfg.Record})
	check(t, "hooks", []string{"eth0 tc: attaching XDP may reset its link"}, hooksOf(up1(t, cfg)))
}

// TestRefusalIsNotRetried: a driver may reset its card and then refuse. veth refuses if it has too few queues.
func TestRefusalIsNotRetried(t *testing.T) {
	cfg := newServerWithCard(t)
	must.Run(t, "ip", "link", "add", "eth1", "numrxqueues", "4", "type", "veth", "peer", "name", "peer1", "numtxqueues", "4")
	must.Run(t, "ethtool", "-L", "eth1", "rx", "1")
	must.Run(t, "ethtool", "-L", "peer1", "tx", "4")
	cfg.Interfaces = []string{"eth1"}

	warnings, err := Up(withHook(cfg, pins.XDP))
	must.NoError(t, err)
	if len(warnings) != 1 || !strings.Contains(warnings[0], "eth1 uses TC") {
		t.Errorf("warnings %q, want one about eth1", warnings)
	}
	check(t, "programs at ingress", []string{"drover_decap_tc"}, ingressOf(t, "eth1").Before)

	must.Run(t, "ethtool", "-L", "peer1", "tx", "1")
	s := up1(t, cfg)
	check(t, "hooks", []string{"eth1 tc: its driver refused XDP"}, hooksOf(s))
	if detail := s.Interfaces[0].Detail; !strings.Contains(detail, "queues") {
		t.Errorf("the detail is %q, want the driver's words about its queues", detail)
	}
	check(t, "hooks on request", []string{"eth1 xdp: its driver has XDP"}, hooksOf(up1(t, withHook(cfg, pins.Auto))))
}

// TestPartnerOnTheWire sends a tunnel packet in two fragments to an interface at XDP.
func TestPartnerOnTheWire(t *testing.T) {
	newFragmentRig(t) // for its thread, which stays on one CPU
	cfg := newServerWithCard(t)
	check(t, "interfaces", []string{"eth0 xdp"}, attachedTo(up1(t, cfg)))

	socket, err := unix.Socket(unix.AF_PACKET, unix.SOCK_RAW, 0)
	must.NoError(t, err)
	defer unix.Close(socket)
	to := &unix.SockaddrLinklayer{Ifindex: links.Device(t, "eth0_peer").Attrs().Index}

	must.Eventually(t, "the packet is unpacked", func() bool {
		for _, f := range fragments(tunnels[0].wrap(t, v4, v4, 0, inner(t, v4, v4.vip, 0, 1000)), 1, 400) {
			must.NoError(t, unix.Sendto(socket, f, 0, to))
		}

		s, err := ReadStatus(cfg.Record)
		must.NoError(t, err)
		return s.Counters[0].Value > 0
	})
}

// TestManyInterfaces has more of them than a director's old table of devices had rows.
func TestManyInterfaces(t *testing.T) {
	const count = 70
	cfg := newServer(t)
	cfg.Interfaces = nil
	cfg.ClampMSS = true
	for n := 1; n < count; n++ {
		addLink(t, fmt.Sprint("v", n), fmt.Sprintf("203.0.113.%d/32", n))
	}

	check(t, "interfaces", count, len(up1(t, cfg).Interfaces))
	check(t, "clamped interfaces", count, len(clampedOn(t)))
}
