package announce

import (
	"net/netip"
	"os/exec"
	"strings"
	"testing"
)

// TestFilterRules: nft accepts the rules for every kind of address and service, and for an empty filter.
func TestFilterRules(t *testing.T) {
	t.Parallel()
	full := Filter{
		Addresses: []Address{{Prefix: netip.MustParsePrefix("192.0.2.100/24"), Device: "eth0"}, {Prefix: netip.MustParsePrefix("2001:db8::100/64")}, {Prefix: netip.MustParsePrefix("fe80::100/64"), Device: "eth0"}},
		Services:  []Service{{netip.MustParseAddrPort("192.0.2.100:80"), "tcp"}, {netip.MustParseAddrPort("192.0.2.100:0"), "udp"}, {netip.MustParseAddrPort("[2001:db8::100]:53"), "udp"}},
	}
	full.Services = append(full.Services, Service{netip.MustParseAddrPort("192.0.2.100:53"), "udp"}) // a single port overlapping with all ports
	text := full.rules()
	for _, want := range []string{"192.0.2.100 . tcp . 80", "192.0.2.100 . udp }", `fe80::100 . "eth0"`, "2001:db8::100 . udp . 53", "elements = { 2001:db8::100 }"} {
		if !strings.Contains(text, want) {
			t.Errorf("no %q in\n%s", want, text)
		}
	}
	if strings.Contains((&Filter{}).rules(), "{") {
		t.Error("a barrier without addresses has rules")
	}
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
