package rules

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/test/must"
)

func TestBootSteps(t *testing.T) {
	const text = `# What was typed
datapath load --interface eth0 --interface eth1
realserver up --vip 192.0.2.100

ipvsadm -A -t 192.0.2.101:80 -s rr
datapath vip 192.0.2.102 standby
ip address add 192.0.2.101/32 dev eth0
`

	saved, err := ReadSaved("saved", strings.NewReader(text))
	must.NoError(t, err)

	want := []any{
		"datapath load --interface eth0 --interface eth1", "realserver up --vip 192.0.2.100",
		netip.MustParsePrefix("192.0.2.101/32"), "eth0",
	}

	got := []any{strings.Join(saved.Boot.Load[0], " "), strings.Join(saved.Boot.RealServer, " "), saved.Boot.vips[0].prefix, saved.Boot.vips[0].device}
	if diff := cmp.Diff(want, got, cmp.Comparer(func(a, b netip.Prefix) bool { return a == b })); diff != "" {
		t.Errorf("steps (-want +got):\n%s", diff)
	}

	wantRest := "\n\n\n\nipvsadm -A -t 192.0.2.101:80 -s rr\ndatapath vip 192.0.2.102 standby\n\n"
	if diff := cmp.Diff(wantRest, saved.Text().Text); diff != "" {
		t.Errorf("what is left for drover restore (-want +got):\n%s", diff)
	}
}

func TestBootVIPsThatAreNone(t *testing.T) {
	for _, line := range []string{
		"ip address add 192.0.2.101/24 dev eth0", // a network's, which is not ours to set
		"ip address add 192.0.2.101/32",
		"ip route add 192.0.2.0/24 dev eth0",
	} {
		_, err := ReadSaved("saved", strings.NewReader("\n"+line))
		if err == nil || !strings.HasPrefix(err.Error(), "saved:2: expected ip address add VIP/32") {
			t.Errorf("%s: %v", line, err)
		}
	}
}

// servicesAlone is a table with services and no more.
type servicesAlone struct {
	datapath.EmptyTable
	services []lvs.ServiceState
}

func (t servicesAlone) Services() ([]lvs.ServiceState, error) { return t.services, nil }

func TestTypedServices(t *testing.T) {
	service := func(port uint16, servers ...string) lvs.ServiceState {
		s := lvs.ServiceState{Service: lvs.Service{ServiceKey: lvs.ServiceKey{
			Protocol: lvs.TCP, Addr: netip.AddrPortFrom(netip.MustParseAddr("192.0.2.100"), port), Family: lvs.IPv4,
		}}}
		for _, server := range servers {
			s.Destinations = append(s.Destinations, lvs.Destination{Addr: netip.MustParseAddrPort(server)})
		}

		return s
	}

	const ours, others = "192.0.2.11:80", "192.0.2.12:80"
	table := servicesAlone{services: []lvs.ServiceState{service(1, ours), service(2, ours, others), service(3)}}
	typed := manualTable{savedTable: table, managed: map[lvs.ServiceKey][]netip.AddrPort{
		table.services[0].ServiceKey: {netip.MustParseAddrPort(ours)},
		table.services[1].ServiceKey: {netip.MustParseAddrPort(ours)},
	}}

	got, err := typed.Services()
	must.NoError(t, err)

	want := []lvs.ServiceState{service(2, others), service(3)}
	if diff := cmp.Diff(texts(want), texts(got)); diff != "" {
		t.Errorf("typed services (-want +got):\n%s", diff)
	}
}

func texts(services []lvs.ServiceState) []string {
	var all []string
	for _, s := range services {
		line := s.ServiceKey.String()
		for _, d := range s.Destinations {
			line += " " + d.Addr.String()
		}
		all = append(all, line)
	}

	return all
}

func TestBootKeepsChosenHooks(t *testing.T) {
	got := loadLines(&datapath.Status{Capacity: 64, Interfaces: []datapath.Interface{
		{Name: "br0", Hook: "tc"}, {Name: "eth0", Hook: "tc", Asked: true}, {Name: "eth1", Hook: "xdp"},
	}})
	want := "datapath load --interface br0 --interface eth1 --connections 64\ndatapath load --interface eth0 --connections 64 --hook tc\n"
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("lines (-want +got):\n%s", diff)
	}
}

func TestBootKeepsVLANXDP(t *testing.T) {
	got := loadLines(&datapath.Status{VLANXDP: true, Interfaces: []datapath.Interface{{Name: "bond0.10", Hook: "xdp"}}})
	if want := "datapath load --interface bond0.10 --vlan-xdp\n"; got != want {
		t.Errorf("the lines are %q, want %q", got, want)
	}
}
