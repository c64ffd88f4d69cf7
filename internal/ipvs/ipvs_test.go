package ipvs

import (
	"errors"
	"io/fs"
	"net/netip"
	"strings"
	"testing"
	"time"

	netlinkipvs "github.com/cloudflare/ipvs"
	"github.com/cloudflare/ipvs/netmask"
	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/drover-lvs/drover/internal/lvs"
)

var (
	at        = netip.MustParseAddrPort
	addresses = cmpopts.EquateComparable(netip.Addr{}, netip.AddrPort{})
)

func TestReadConnections(t *testing.T) {
	const table = `Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Expires PEName PEData
TCP CB007102 D431 C0000264 0050 C000020B 1F90 SYN_RECV         59
TCP CB007102 0000 C0000264 0050 C000020B 0050 ASSURED     18446744073709551
IP  CB007102 0000 00000007 0000 C000020B 0000 NONE             30
SCTP CB007102 D431 C0000264 0050 C000020B 0050 INIT1            3
UDP 2001:0db8:0000:0000:0000:0000:0000:0002 13C4 2001:0db8:0000:0000:0000:0000:0000:0100 13C4 C000020B 13C4 UDP             299 sip call1
UDP CB007102 0000 C0000264 0035 2001:0db8:0000:0000:0000:0000:0000:0011 0035 UDP              30
`

	want := []lvs.Connection{
		{Protocol: lvs.TCP, Client: at("203.0.113.2:54321"), Virtual: at("192.0.2.100:80"), Destination: at("192.0.2.11:8080"), State: lvs.StateSynRecv, Expires: 59 * time.Second},
		{Protocol: lvs.TCP, Client: at("203.0.113.2:0"), Virtual: at("192.0.2.100:80"), Destination: at("192.0.2.11:80"), Template: true},
		{Client: at("203.0.113.2:0"), Virtual: at("0.0.0.7:0"), Destination: at("192.0.2.11:0"), Template: true, Expires: 30 * time.Second},
		{Protocol: lvs.SCTP, Client: at("203.0.113.2:54321"), Virtual: at("192.0.2.100:80"), Destination: at("192.0.2.11:80"), State: lvs.SCTPInit1, Expires: 3 * time.Second},
		{Protocol: lvs.UDP, Client: at("[2001:db8::2]:5060"), Virtual: at("[2001:db8::100]:5060"), Destination: at("192.0.2.11:5060"), Expires: 299 * time.Second, PEName: "sip", PEData: "call1"},
		{Protocol: lvs.UDP, Client: at("203.0.113.2:0"), Virtual: at("192.0.2.100:53"), Destination: at("[2001:db8::11]:53"), Template: true, Expires: 30 * time.Second},
	}

	var got []lvs.Connection
	collect := func(c lvs.Connection) bool {
		got = append(got, c)
		return true
	}

	if err := readConnections(strings.NewReader(table), collect); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got, addresses); diff != "" {
		t.Errorf("connections (-want +got):\n%s", diff)
	}

	for _, line := range []string{"TCP CB007102 D431", "TCP CB0071 D431 C0000264 0050 C000020B 0050 CLOSE 1"} {
		if readConnections(strings.NewReader(line), collect) == nil {
			t.Errorf("%q was accepted", line)
		}
	}
}

func TestTemplateNamesItsMark(t *testing.T) {
	var services []lvs.ServiceState
	for _, k := range []lvs.ServiceKey{{Mark: 1, Family: lvs.IPv4}, {Mark: 7, Family: lvs.IPv4}, {Mark: 1, Family: lvs.IPv6}, {Mark: 7, Family: lvs.IPv6}} {
		services = append(services, lvs.ServiceState{Service: lvs.Service{ServiceKey: k}, Destinations: []lvs.Destination{server(1, 1)}})
	}

	for _, virtual := range []string{"0.0.0.7:0", "[0:7::]:0"} {
		c := lvs.Connection{Template: true, Virtual: at(virtual), Destination: at("192.0.2.1:0")}
		if s := directoryOf(services).resolve(&c); s == nil || s.Mark != 7 {
			t.Errorf("%s: got %+v, want the service of mark 7", virtual, s)
		}
	}
}

// A table answers as the library does: with fs.ErrNotExist for an empty list.
type table struct {
	services []netlinkipvs.ServiceExtended
	servers  map[uint16][]netlinkipvs.DestinationExtended // by the service's port
	err      error
}

func (t table) Services() ([]netlinkipvs.ServiceExtended, error) { return t.services, t.err }

func (t table) Destinations(s netlinkipvs.Service) ([]netlinkipvs.DestinationExtended, error) {
	if len(t.servers[s.Port]) == 0 {
		return nil, fs.ErrNotExist
	}
	return t.servers[s.Port], nil
}

func TestReadServices(t *testing.T) {
	vip, rip := at("192.0.2.100:80"), at("192.0.2.11:80")
	got, err := readServices(table{
		services: []netlinkipvs.ServiceExtended{
			{Service: netlinkipvs.Service{
				Address: vip.Addr(), Port: 80, Protocol: netlinkipvs.TCP, Family: netlinkipvs.INET, Scheduler: "rr", Timeout: 50,
				Flags: netlinkipvs.ServiceHashed | netlinkipvs.ServicePersistent, Netmask: netmask.MaskFrom(24, 32),
			}},
			{Service: netlinkipvs.Service{FWMark: 7, Family: netlinkipvs.INET6, Scheduler: "sh", Netmask: netmask.MaskFrom(64, 128)}},
		},
		servers: map[uint16][]netlinkipvs.DestinationExtended{80: {{
			Destination:       netlinkipvs.Destination{Address: rip.Addr(), Port: 80, FwdMethod: netlinkipvs.DirectRoute, Weight: 2},
			ActiveConnections: 3, Stats64: netlinkipvs.Stats{Connections: 4, IncomingPackets: 5},
		}}},
	})

	want := []lvs.ServiceState{
		{
			Service: lvs.Service{
				ServiceKey: lvs.ServiceKey{Protocol: lvs.TCP, Addr: vip, Family: lvs.IPv4}, Scheduler: "rr", Flags: lvs.Persistent,
				Timeout: 50 * time.Second, Netmask: netip.MustParseAddr("255.255.255.0"),
			},
			Destinations: []lvs.Destination{{Addr: rip, Forwarding: lvs.DirectRoute, Weight: 2, ActiveConns: 3, Stats: lvs.Stats{Conns: 4, InPkts: 5}}},
		},
		{Service: lvs.Service{ServiceKey: lvs.ServiceKey{Mark: 7, Family: lvs.IPv6}, Scheduler: "sh", PrefixLen: 64}},
	}

	if diff := cmp.Diff(want, got, addresses); err != nil || diff != "" {
		t.Errorf("error %v, services (-want +got):\n%s", err, diff)
	}
	if got, err := readServices(table{err: fs.ErrNotExist}); got != nil || err != nil {
		t.Errorf("an empty table: got %v, %v", got, err)
	}
	if _, err := readServices(table{err: fs.ErrPermission}); !errors.Is(err, fs.ErrPermission) {
		t.Errorf("without root: got %v", err)
	}
}

func TestParseFTPPorts(t *testing.T) {
	const table = "prot port    usecnt name\nTCP  21      0      ftp              \nTCP  2121    3      ftp              \n"
	if diff := cmp.Diff([]uint16{21, 2121}, parseFTPPorts(table)); diff != "" {
		t.Errorf("ports (-want +got):\n%s", diff)
	}
}
