package vrrpconf_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
)

// TestVMACNames: VMACs have the names that the file gives, or keepalived's, and no two have the same.
func TestVMACNames(t *testing.T) {
	t.Parallel()

	instance := func(name, device string, vrid int, vmac, vips string) string {
		return fmt.Sprintf("vrrp_instance %s {\n interface %s\n virtual_router_id %d\n %s\n virtual_ipaddress {\n %s\n }\n}\n",
			name, device, vrid, vmac, vips)
	}

	for _, c := range []struct{ name, text, want, said string }{
		{
			"one name on two networks",
			instance("A", "eth0", 15, "use_vmac vrrp", "192.0.2.100") + instance("B", "eth1", 15, "use_vmac vrrp", "198.51.100.100"),
			"A vrrp@eth0, B vrrp4.15.eth1@eth1", "12: use_vmac: B: vrrp is already the name of A's VMAC: it gets another name",
		},
		{
			"the name of an interface",
			instance("A", "eth0", 15, "use_vmac eth1", "192.0.2.100") + instance("B", "eth1", 16, "", "198.51.100.100"),
			"A vrrp.15@eth0", "4: use_vmac: A: eth1 is already the name of an interface: it gets another name",
		},
		{
			"a name that would have been chosen",
			instance("A", "eth0", 15, "use_vmac", "192.0.2.100") + instance("B", "eth0", 16, "use_vmac vrrp.15", "192.0.2.101"),
			"A vrrp1.15@eth0, B vrrp.15@eth0", "",
		},
		{
			"both families", instance("A", "eth0", 51, "use_vmac", "192.0.2.100") + instance("B", "eth0", 51, "use_vmac", "fe80::100"),
			"A vrrp.51@eth0, B vrrp6.51.eth0@eth0", "",
		},
		{
			"one number on many networks with long names",
			instance("A", "bond0.100", 51, "use_vmac", "192.0.2.100") + instance("B", "bond0.101", 51, "use_vmac", "198.51.100.100") +
				instance("C", "bond0.102", 51, "use_vmac", "203.0.113.100"),
			"A vrrp.51@bond0.100, B vrrp4.51.bond0.@bond0.101, C vrrp1.51@bond0.102", "",
		},
		{
			"single addresses on another interface",
			instance("A", "eth0", 51, "use_vmac v0", "192.0.2.100\n 198.51.100.100 dev eth1 use_vmac\n 198.51.100.101 dev eth2"),
			"A v0@eth0, A vrrp.51@eth1", "",
		},
		{"an IPVLAN has none", instance("A", "eth0", 51, "use_ipvlan v0 192.0.2.1", "192.0.2.100"), "", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			conf, findings, err := config.Load(writeFile(t, c.text), config.Options{})
			if err != nil {
				t.Fatal(err)
			}

			var names, said []string
			for _, i := range conf.VRRP.Instances {
				if !i.HasVMAC() {
					continue
				}
				for _, base := range slices.Sorted(maps.Keys(i.VMAC.On)) {
					names = append(names, i.Name+" "+i.VMAC.On[base]+"@"+base)
				}
			}

			for _, f := range findings {
				if f.Keyword == "use_vmac" {
					said = append(said, fmt.Sprintf("%d: %s: %s", f.At.Line, f.Keyword, f.Reason))
				}
			}

			if diff := cmp.Diff(c.want, strings.Join(names, ", ")); diff != "" {
				t.Errorf("names (-want +got):\n%s", diff)
			}
			if diff := cmp.Diff(c.said, strings.Join(said, "\n")); diff != "" {
				t.Errorf("findings (-want +got):\n%s", diff)
			}
		})
	}
}
