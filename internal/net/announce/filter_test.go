package announce

import (
	"errors"
	"net"
	"net/netip"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/need"
)

// TestFilterRules: nft accepts the rules for every kind of address and service, and for an empty filter.
func TestFilterRules(t *testing.T) {
	t.Parallel()

	full := Filter{
		Addresses: []Address{{Prefix: netip.MustParsePrefix("192.0.2.100/24"), Device: "eth0"}, {Prefix: netip.MustParsePrefix("2001:db8::100/64")}, {Prefix: netip.MustParsePrefix("fe80::100/64"), Device: "eth0"}},
		Services:  []Service{{Addr: netip.MustParseAddrPort("192.0.2.100:80"), Protocol: "tcp"}, {Addr: netip.MustParseAddrPort("192.0.2.100:0"), Protocol: "udp"}, {Addr: netip.MustParseAddrPort("[2001:db8::100]:53"), Protocol: "udp"}},
	}

	full.Services = append(full.Services, Service{Addr: netip.MustParseAddrPort("192.0.2.100:53"), Protocol: "udp"}) // a single port overlapping with all ports
	text := full.rules()
	for _, want := range []string{"192.0.2.100 . tcp . 80", "192.0.2.100 . udp }", `fe80::100 . "eth0"`, "2001:db8::100 . udp . 53", "elements = { 2001:db8::100 }"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}

	if strings.Contains((&Filter{}).rules(), "{") {
		t.Error("a barrier without addresses has rules")
	}

	need.Root(t) // many systems allow other users no user namespace
	need.Programs(t, "nft")

	cmd := exec.Command("unshare", "--user", "--map-root-user", "--net", "nft", "--check", "-f", "-")
	cmd.Stdin = strings.NewReader(text)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Errorf("nft: %v: %s\n%s", err, out, text)
	}
}

func TestFilterInterfaceNames(t *testing.T) {
	t.Parallel()

	for name, want := range map[string]string{"a*": `"a\*"`, `b\x`: `"b\x"`, "g\xb2\xe2": "\"g\xb2\xe2\""} {
		f := Filter{Addresses: []Address{{Prefix: netip.MustParsePrefix("fe80::100/64"), Device: name}}}
		if got := f.rules(); !strings.Contains(got, "fe80::100 . "+want) {
			t.Errorf("%q is not written as %s in\n%s", name, want, got)
		}
	}
}

// TestFilterRestrictsClients sends packets through the input hook, where ip_vs would get them after the filter.
func TestFilterRestrictsClients(t *testing.T) {
	at := netip.MustParseAddrPort
	network := netip.MustParsePrefix
	filter := &Filter{Addresses: []Address{{Prefix: network("127.0.0.100/32")}}, Services: []Service{
		{at("127.0.0.100:1"), "udp", false, nil},
		{at("127.0.0.100:2"), "udp", true, nil}, // before a reload
		{at("127.0.0.100:2"), "udp", true, []netip.Prefix{network("127.0.1.0/24"), network("127.0.1.1/32")}},
		{at("127.0.0.100:3"), "udp", true, nil},
		{at("[2001:db8::100]:2"), "tcp", true, []netip.Prefix{network("2001:db8::/64")}},
	}}

	links.Within(t, func() {
		if err := errors.Join(exec.Command("ip", "link", "set", "lo", "up").Run(), new(Host).SetFilter(filter)); err != nil {
			t.Error(err)
			return
		}

		var got []string
		for _, to := range []string{"127.0.0.100:1", "127.0.0.100:2", "127.0.0.100:3", "127.0.0.100:4"} {
			for _, from := range []string{"127.0.1.1:9", "127.0.2.1:9"} {
				if arrives(t, at(from), at(to)) {
					got = append(got, from+" "+to)
				}
			}
		}

		if want := []string{"127.0.1.1:9 127.0.0.100:1", "127.0.2.1:9 127.0.0.100:1", "127.0.1.1:9 127.0.0.100:2"}; !slices.Equal(got, want) {
			t.Errorf("got %q, want %q", got, want)
		}
	})
}

// arrives sends a datagram, and then one that no rule drops. It reports whether the first one has arrived.
func arrives(t *testing.T, from, to netip.AddrPort) bool {
	server, errServer := net.ListenUDP("udp4", &net.UDPAddr{Port: int(to.Port())})
	client, errClient := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(from))
	if err := errors.Join(errServer, errClient); err != nil {
		t.Error(err)
		return false
	}
	defer server.Close()
	defer client.Close()

	_, _ = client.WriteToUDPAddrPort([]byte{1}, to)
	_, _ = client.WriteToUDPAddrPort([]byte{2}, netip.AddrPortFrom(from.Addr(), to.Port()))
	_ = server.SetDeadline(time.Now().Add(time.Minute))

	first := []byte{0}
	_, _ = server.Read(first)
	return first[0] == 1
}
