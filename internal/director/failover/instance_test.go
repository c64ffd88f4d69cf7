package failover

import "testing"

// TestDeviceOfVIP: the interface that gets the last address of an instance on eth0 with the VMAC v0.
func TestDeviceOfVIP(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ vip, excluded, want string }{
		{"192.0.2.100", "192.0.2.101", "v0"},
		{"192.0.2.100", "192.0.2.101 dev eth0", "v0"},
		{"192.0.2.100", "192.0.2.101 dev v0", "v0"},
		{"192.0.2.100", "198.51.100.101 dev eth1", "eth1"},
		{"192.0.2.100", "198.51.100.101 dev eth1 use_vmac", "vrrp.1"},
		{"192.0.2.100", "2001:db8::101", "eth0"},
		{"192.0.2.100", "2001:db8::101 use_vmac", "eth0"},
		{"fe80::100", "2001:db8::101 dev eth0", "v0"},
		{"fe80::100", "192.0.2.101", "eth0"},
	} {
		conf := load(t, "vrrp_instance V {\ninterface eth0\nvirtual_router_id 1\nuse_vmac v0\nvirtual_ipaddress {\n"+c.vip+
			"\n}\nvirtual_ipaddress_excluded {\n"+c.excluded+"\n}\n}\n")
		if got := resourcesOf(&conf.VRRP.Instances[0], conf).Addresses[1].Device; got != c.want {
			t.Errorf("%s, beside %s: on %s, want %s", c.excluded, c.vip, got, c.want)
		}
	}
}

// TestRouteThroughVMAC: a VIP on a VMAC gets a route to its network only if a virtual route needs it.
func TestRouteThroughVMAC(t *testing.T) {
	t.Parallel()

	for device, want := range map[string]int{"v0": vmacMetric, "eth0": 0} {
		conf := load(t, instanceWith("use_vmac v0\nvirtual_ipaddress {\n192.0.2.100/24\n}\nvirtual_routes {\ndefault via 192.0.2.9 dev "+device+"\n}"))
		if got := resourcesOf(&conf.VRRP.Instances[0], conf).Addresses[0].Metric; got != want {
			t.Errorf("with a route on %s: metric %d, want %d", device, got, want)
		}
	}
}
