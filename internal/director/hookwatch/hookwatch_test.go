package hookwatch

import (
	"fmt"
	"io"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/parts/bgpconf"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
)

// site has a DR service on eth0 whose instance shares a sync group with "partner", a NAT service on
// eth1, and an instance without services.
func site() *config.Config {
	c := &config.Config{}
	for i, name := range []string{"dr", "nat", "gateway", "partner"} {
		vip := netip.AddrFrom4([4]byte{192, 0, 2, byte(100 + i)})
		c.VRRP.Instances = append(c.VRRP.Instances, vrrpconf.Instance{Name: name, Interface: fmt.Sprint("eth", i), VIPs: []vrrpconf.VIP{{Prefix: netip.PrefixFrom(vip, 32)}}})
		if method, ok := map[string]lvs.Forwarding{"dr": lvs.DirectRoute, "nat": lvs.Masquerade}[name]; ok {
			c.VirtualServers = append(c.VirtualServers, config.VirtualServer{
				Services:    []lvs.ServiceKey{{Family: lvs.IPv4, Addr: netip.AddrPortFrom(vip, 80)}},
				RealServers: []config.RealServer{{Destination: lvs.Destination{Forwarding: method}}},
			})
		}
	}

	c.VRRP.Groups = slices.Grow(c.VRRP.Groups, 1)[:1]
	c.VRRP.Groups[0].Members = []string{"dr", "partner"}
	return c
}

func unhooked(name string) *datapath.Health {
	return &datapath.Health{Unhooked: map[string]error{name: io.EOF}}
}

func names(set map[string]bool) string { return strings.Join(slices.Sorted(maps.Keys(set)), " ") }

func TestUnable(t *testing.T) {
	for _, row := range []struct {
		name   string
		health *datapath.Health
		want   string
	}{
		{"all is well", &datapath.Health{}, ""},
		{"not loaded", nil, "dr gateway nat partner"},
		{"no next hops", &datapath.Health{NoNextHops: true}, "dr gateway nat partner"},
		{"a sysctl that only local clients need", &datapath.Health{Sysctls: io.EOF}, ""},
		{"the DR service's interface", unhooked("eth0"), "dr partner"},
		{"an interface without services", unhooked("eth3"), ""},
		{"the NAT servers' interface", &datapath.Health{NoNAT: true}, "dr gateway nat partner"},
	} {
		if got := names(needsOf(site()).unable(row.health)); got != row.want {
			t.Errorf("%s: %q, want %q", row.name, got, row.want)
		}
	}

	c := site()
	c.VRRP.Groups = nil
	if got := names(needsOf(c).unable(&datapath.Health{NoNAT: true})); got != "gateway nat partner" {
		t.Errorf("NAT fails, without a sync group: %q", got)
	}

	c.VirtualServers = nil
	if got := names(needsOf(c).unable(nil)); got != "" {
		t.Errorf("VRRP without services: %q", got)
	}
}

func TestReportsWhatLasts(t *testing.T) {
	var health *datapath.Health
	var err error
	var unable string
	p := New(Options{
		Reconcile: func(...string) (*datapath.Health, error) { return health, err },
		SetUnable: func(instances map[string]bool) { unable = names(instances) },
	})

	reported := func() string {
		var s status.Snapshot
		p.Status().(status.Section)(&s)
		return fmt.Sprintf("%v %s", s.Hooks.Lost, unable)
	}

	fine := &datapath.Health{}
	lost := unhooked("eth0")
	health = lost
	p.Gate().Set(site())

	got := []string{reported()}
	for _, health = range []*datapath.Health{fine, lost, fine, lost, lost, nil, fine} {
		err = nil
		if health == nil {
			err = io.EOF
		}
		if failed := p.check() != nil; failed != (err != nil) {
			t.Errorf("check failed: %t, after %v", failed, err)
		}

		got = append(got, reported())
	}

	const healthy, faulty = "[] ", "[eth0] dr partner"
	if diff := cmp.Diff([]string{faulty, healthy, healthy, healthy, healthy, faulty, faulty, healthy}, got); diff != "" {
		t.Errorf("at the start, and after each check (-want +got):\n%s", diff)
	}
}

// An announced VIP is on no interface, so the data path can't know by itself where its packets arrive.
func TestHooksTheWayFromEachRouter(t *testing.T) {
	var got []string
	p := New(Options{
		Reconcile: func(also ...string) (*datapath.Health, error) {
			got = also
			return &datapath.Health{}, nil
		},
		SetUnable: func(map[string]bool) {},
	})

	routes := map[string]string{"192.0.2.253": "eth0", "198.51.100.254": "eth7"}
	p.interfaceTo = func(a netip.Addr) string { return routes[a.String()] }
	c := site()
	config.Set(c, &bgpconf.BGP{})

	for _, router := range []string{"192.0.2.253:179", "198.51.100.254:179", "203.0.113.254:179"} {
		bgpconf.Of(c).Neighbors = append(bgpconf.Of(c).Neighbors, bgpconf.BGPNeighbor{Addr: netip.MustParseAddrPort(router)})
	}

	p.Gate().Set(c)
	if diff := cmp.Diff([]string{"eth0", "eth1", "eth7"}, got); diff != "" {
		t.Errorf("the interfaces that need a hook (-want +got):\n%s", diff)
	}
}

// The director may reset links until the gate is passed, so that comes after the check, and also without one.
func TestGateIsPassedLast(t *testing.T) {
	for want, c := range map[string]*config.Config{"check pass [eth0]": site(), "pass []": {}} {
		var steps []string
		p := New(Options{
			Reconcile: func(...string) (*datapath.Health, error) {
				steps = append(steps, "check")
				return &datapath.Health{LRO: []string{"eth0"}}, nil
			},
			GatePassed: func() { steps = append(steps, "pass") },
		})

		gate := p.Gate()
		gate.Set(c)
		gate.Set(c) // a reload

		var s status.Snapshot
		p.Status().(status.Section)(&s)
		if got := fmt.Sprint(strings.Join(steps, " "), " ", s.Hooks.LRO); got != want {
			t.Errorf("steps and cards with LRO: %q, want %q", got, want)
		}
	}
}

func TestVLANFaults(t *testing.T) {
	for _, row := range []struct {
		name    string
		keyword bool
		health  datapath.Health
		want    status.Hooks
	}{
		{"the keyword alone", true, datapath.Health{}, status.Hooks{VLANXDPIsOff: true}},
		{"the keyword in force", true, datapath.Health{VLANXDP: true}, status.Hooks{}},
		{"the keyword with ip_vs", true, datapath.Health{Hookless: true}, status.Hooks{}},
		{"the flag alone", false, datapath.Health{VLANXDP: true}, status.Hooks{}},
		{"reorder_hdr off", false, datapath.Health{KeepTags: []string{"v10"}}, status.Hooks{KeepTags: []string{"v10"}}},
	} {
		c := site()
		c.Drover.VLANXDP = row.keyword

		if diff := cmp.Diff(&row.want, faultsOf(&row.health, needsOf(c))); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}
