package realserver

import (
	"errors"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cilium/ebpf/link"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// newServer moves the test into a new network namespace with an interface eth0 and its own run folder.
func newServer(t *testing.T) Config {
	t.Helper()

	inNewNamespace(t)
	t.Setenv("DROVER_RUN", filepath.Join(t.TempDir(), "run"))
	addLink(t, "eth0", "198.51.100.11/24", "2001:db8:3::11/64")

	record, err := DefaultRecord()
	must.NoError(t, err)
	t.Cleanup(func() {
		if err := errors.Join(Down(Config{Record: record}), pins.Unmount()); err != nil {
			t.Error(err)
		}
	})

	return Config{
		VIPs: []netip.Addr{vip4, vip6}, Record: record,
		Tunnel: XDP, Ports: []uint16{guePort}, Interfaces: []string{"eth0"},
	}
}

func addLink(t *testing.T, name string, addrs ...string) netlink.Link {
	t.Helper()

	veth := netlink.NewVeth(netlink.LinkAttrs{Name: name, TxQLen: -1})
	veth.PeerName = name + "_peer"
	must.NoError(t, netlink.LinkAdd(veth))

	device, err := netlink.LinkByName(name)
	must.NoError(t, err)

	for _, text := range addrs {
		addr, err := netlink.ParseAddr(text)
		if err == nil {
			addr.Flags = 0x02 // IFA_F_NODAD
			err = netlink.AddrAdd(device, addr)
		}
		must.NoError(t, err)
	}

	must.NoError(t, netlink.LinkSetUp(device))
	return device
}

func up1(t *testing.T, cfg Config) *Status {
	t.Helper()

	if _, err := Up(cfg); err != nil {
		t.Fatal(err)
	}

	s, err := ReadStatus(cfg.Record)
	must.NoError(t, err)
	return s
}

// TestUpByXDP calls Up repeatedly, also with other Configs, and checks where the programs are attached.
func TestUpByXDP(t *testing.T) {
	cfg := newServer(t)
	for range 2 {
		s := up1(t, cfg)
		check(t, "VIPs", cfg.VIPs, s.VIPs)
		check(t, "tunnel", XDP, s.Tunnel)
		check(t, "ports", []uint16{guePort}, s.Ports)
		check(t, "interfaces", []string{"eth0 tc"}, attachedTo(s))
		check(t, "segment size", uint32(0), s.MSS4)
		check(t, "clamped interfaces", []string(nil), clampedOn(t))
	}

	addLink(t, "eth1.5", "198.51.100.12/32")
	cfg.Interfaces = []string{"eth1.5"}
	cfg.ClampMSS = true
	cfg.Ports = nil

	s := up1(t, cfg)
	check(t, "interfaces", []string{"eth1.5 tc"}, attachedTo(s))
	check(t, "segment sizes", [2]uint32{1412, 1392}, [2]uint32{s.MSS4, s.MSS6})
	check(t, "clamped interfaces", []string{"eth1.5"}, clampedOn(t))
	check(t, "ports", 0, len(s.Ports))
	cfg.Tunnel = None
	s = up1(t, cfg)
	check(t, "interfaces", []string(nil), attachedTo(s))
	check(t, "clamped interfaces", []string{"eth1.5"}, clampedOn(t))
	cfg.ClampMSS = false
	cfg.Interfaces = nil
	s = up1(t, cfg)
	check(t, "VIPs", cfg.VIPs, s.VIPs)
	check(t, "pins", []string(nil), pinsLeft(t))
	check(t, "clamped interfaces", []string(nil), clampedOn(t))
}

// TestDownTakesAllAway checks that Down removes all that Up attached, and that a second Down succeeds.
func TestDownTakesAllAway(t *testing.T) {
	cfg := newServer(t)
	cfg.ClampMSS = true
	up1(t, cfg)

	for range 2 {
		must.NoError(t, Down(Config{Record: cfg.Record}))
		s, err := ReadStatus(cfg.Record)
		must.NoError(t, err)
		check(t, "VIPs", 0, len(s.VIPs))
		check(t, "tunnel", None, s.Tunnel)
		check(t, "pins", []string(nil), pinsLeft(t))
		check(t, "clamped interfaces", []string(nil), clampedOn(t))
		check(t, "programs at ingress", pins.Placement{}, ingressOf(t, "eth0"))
	}
}

// ingressOf returns the programs at an interface's TC ingress, in Before.
func ingressOf(t *testing.T, name string) pins.Placement {
	t.Helper()
	to := pins.Interface{Index: links.Device(t, name).Attrs().Index}
	place, err := pins.FindTC(pins.TCHook{To: to, Ingress: true}, filepath.Join(t.TempDir(), "none"))
	must.NoError(t, err)
	return place
}

// TestUpTakesOver: older versions attached at XDP on every device, in either mode.
func TestUpTakesOver(t *testing.T) {
	cfg := newServer(t)
	for _, mode := range []link.XDPAttachFlags{link.XDPDriverMode, link.XDPGenericMode} {
		program := links.PassProgram(t, pins.ServerProgram)
		index := links.Device(t, "eth0").Attrs().Index
		err := pins.With(pins.RealServer, true, func(folder string) error {
			old, err := link.AttachXDP(link.XDPOptions{Program: program, Interface: index, Flags: mode})
			if err != nil {
				return err
			}
			defer old.Close()
			return old.Pin(filepath.Join(folder, "link_eth0"))
		})
		must.NoError(t, err)
		check(t, "interfaces", []string{"eth0 tc"}, attachedTo(up1(t, cfg)))
		check(t, "XDP program", uint32(0), links.XDPOn(t, "eth0"))
		check(t, "programs at ingress", []string{"drover_decap_tc"}, ingressOf(t, "eth0").Before)
	}
}

// TestUpRefused: a refused Config changes nothing.
func TestUpRefused(t *testing.T) {
	cfg := newServer(t)
	for want, change := range map[string]func(*Config){
		`interface "eth9" does not exist`: func(c *Config) { c.Interfaces = []string{"eth9"} },
		`interface "eth8" does not exist`: func(c *Config) {
			*c = Config{VIPs: c.VIPs, Record: c.Record, QuietPorts: []uint16{80}, Interfaces: []string{"eth8"}}
		},
		"wrong configuration of the real server": func(c *Config) { c.Tunnel = "gre" },
	} {
		wrong := cfg
		change(&wrong)

		_, err := Up(wrong)
		if err == nil || !strings.HasPrefix(err.Error(), want) || strings.Contains(err.Error(), "\n") {
			t.Errorf("Up: %v, want %s", err, want)
		}

		s, err := ReadStatus(cfg.Record)
		must.NoError(t, err)
		check(t, "VIPs", 0, len(s.VIPs))
		check(t, "pins", []string(nil), pinsLeft(t))
	}
}

// TestFailedUpLeavesNothing: a late failure, after the programs or the first VIP are in place, is undone. What existed
// before stays.
func TestFailedUpLeavesNothing(t *testing.T) {
	for _, row := range []struct {
		name  string
		spoil func(Config) error
		mend  func(Config) error
		want  string
	}{
		{
			"no record can be written",
			func(c Config) error { return os.MkdirAll(c.Record+".new", 0o755) },
			func(c Config) error { return os.Remove(c.Record + ".new") },
			"write record: ",
		},
		{
			"lo takes no IPv6",
			func(Config) error { return kernel{}.setSysctl("net/ipv6/conf/lo/disable_ipv6", "1") },
			func(Config) error { return kernel{}.setSysctl("net/ipv6/conf/lo/disable_ipv6", "0") },
			"add 2001:db8:2::100 to lo: ",
		},
	} {
		t.Run(row.name, func(t *testing.T) {
			cfg := newServer(t)
			cfg.VIPs = []netip.Addr{vip4, other, vip6}
			cfg.ClampMSS = true
			must.NoError(t, errors.Join(kernel{}.addVIP(vip4), row.spoil(cfg)))

			before := dump(t)
			_, err := Up(cfg)
			if err == nil || !strings.HasPrefix(err.Error(), row.want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("Up: %v, want %s...", err, row.want)
			}

			check(t, "host", before, dump(t))
			check(t, "pins", []string(nil), pinsLeft(t))
			check(t, "clamped interfaces", []string(nil), clampedOn(t))
			if _, err := os.Stat(cfg.Record); !os.IsNotExist(err) {
				t.Errorf("record: %v, want none", err)
			}

			must.NoError(t, row.mend(cfg))
		})
	}
}

// TestUpByKernel creates and removes the kernel's tunnel devices. If the kernel has none, Up must report that and leave
// nothing behind. test/kernel sends packets through them, on a kernel that has them all.
func TestUpByKernel(t *testing.T) {
	cfg := newServer(t)
	cfg.Tunnel = Kernel
	cfg.ClampMSS = true
	cfg.Ports = nil
	cfg.Interfaces = nil

	links := linkNames(t)
	warnings, err := Up(cfg)
	if err != nil {
		check(t, "error", "the kernel has no tunnel devices: use --tunnel xdp", err.Error())
		t.Logf("NOT RUN on this host: packets through the kernel's devices: %v", err)
	}

	for _, warning := range warnings {
		t.Logf("NOT RUN on this host: %s", warning)
	}

	s, err2 := ReadStatus(cfg.Record)
	if err2 != nil {
		t.Fatal(err2)
	}

	check(t, "devices are made", err == nil, len(s.Devices) > 0)
	if err == nil {
		must.NoError(t, Down(Config{Record: cfg.Record}))
	}

	check(t, "pins", []string(nil), pinsLeft(t))
	check(t, "links", links, linkNames(t))
	t.Log("NOT RUN on this host: GUE by the kernel's module fou; see TestRealServer of test/kernel")
}

// linkNames returns the names of all devices, except the fallback devices that tunnel modules add to each namespace.
func linkNames(t *testing.T) []string {
	t.Helper()

	devices, err := netlink.LinkList()
	must.NoError(t, err)

	var names []string
	for _, device := range devices {
		name := device.Attrs().Name
		if name != "sit0" && name != "tunl0" && !strings.HasPrefix(name, "ip6tnl") &&
			!strings.HasPrefix(name, "gre") && !strings.HasPrefix(name, "erspan") && !strings.HasPrefix(name, "ip6gre") {
			names = append(names, name)
		}
	}

	return names
}

// TestUpKernelAfterXDP checks that Up detaches the programs once the kernel's tunnel devices exist. If the kernel has
// no such devices, or no fou, the programs stay.
func TestUpKernelAfterXDP(t *testing.T) {
	cfg := newServer(t)
	before := up1(t, cfg)
	wanted := cfg
	wanted.Tunnel = Kernel
	wanted.Interfaces = nil
	wanted.VIPs = []netip.Addr{other}

	_, refused := Up(wanted)
	s, err := ReadStatus(cfg.Record)
	must.NoError(t, err)
	if refused != nil {
		t.Logf("this kernel: %v", refused)
		check(t, "status", before, s)
		return
	}

	check(t, "tunnel", Kernel, s.Tunnel)
	check(t, "ports", wanted.Ports, s.Ports)
	check(t, "interfaces", []string(nil), attachedTo(s))
	check(t, "ports of the same Up", wanted.Ports, up1(t, wanted).Ports)
	wanted.Ports = nil
	check(t, "ports of another Up", 0, len(up1(t, wanted).Ports))
}

// TestStatusOfAnotherRecord: a lab keeps the record elsewhere, and the status still shows its programs.
func TestStatusOfAnotherRecord(t *testing.T) {
	cfg := newServer(t)
	want := up1(t, cfg)
	s, err := ReadStatus(filepath.Join(t.TempDir(), "none"))
	must.NoError(t, err)
	check(t, "status", want, s)
}

func attachedTo(s *Status) []string {
	var all []string
	for _, i := range s.Interfaces {
		all = append(all, i.Name+" "+string(i.Hook))
	}
	return all
}

// pinsLeft returns the real server's pin folders that exist.
func pinsLeft(t *testing.T) []string {
	t.Helper()
	left, err := filepath.Glob(filepath.Join(pins.RunFolder(), "bpf", string(pins.RealServer)+"*"))
	must.NoError(t, err)
	return left
}
