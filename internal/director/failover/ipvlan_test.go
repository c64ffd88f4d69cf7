package failover

import (
	"errors"
	"fmt"
	"log/slog"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/net/announce"
)

func TestIPVLAN(t *testing.T) {
	t.Parallel()

	const (
		head = "vrrp_instance V {\ninterface eth0\nvirtual_router_id 1\n"
		vips = "\nvirtual_ipaddress {\n192.0.2.100\n192.0.2.101 dev v0\n}\n}\n"
		vmac = "vrrp_instance W {\ninterface %s\nvirtual_router_id 2\nuse_vmac vrrp.1\nvirtual_ipaddress {\n203.0.113.1\n}\n}\n"
	)

	for _, c := range []struct {
		name, text string
		refusal    error
		want       []string
	}{
		{"without", head + vips, nil, []string{"eth0", "v0"}},
		{"plain", head + "use_ipvlan 192.0.2.5" + vips, nil, []string{"eth0", "v0", "vrrp.1 on eth0, bridge", "192.0.2.5/32 on vrrp.1"}},
		{"a route needs it", head + "use_ipvlan v0 vepa\nvirtual_routes {\ndefault via 192.0.2.9 dev v0\n}" + vips, nil, []string{"eth0", "v0 routed", "v0 on eth0, vepa"}},
		{"unicast", head + "use_ipvlan v0 192.0.2.5\nunicast_peer {\n192.0.2.6\n}" + vips, nil, []string{"eth0", "v0", "v0 on eth0, bridge", "192.0.2.5/32 on eth0"}},
		{"no driver", head + "use_ipvlan v0 192.0.2.5" + vips, errors.ErrUnsupported, []string{"eth0", "eth0", "192.0.2.5/32 on eth0"}},
		{"a VMAC on the parent", head + "use_ipvlan v0" + vips + fmt.Sprintf(vmac, "eth0"), nil, []string{"eth0", "eth0"}},
		{"a VMAC has the name", head + "use_ipvlan vrrp.1" + vips + fmt.Sprintf(vmac, "eth1"), nil, []string{"eth0", "v0", "vrrp1.1 on eth0, bridge"}},
	} {
		conf := load(t, c.text)
		var held []announce.Resources
		for i := range conf.VRRP.Instances {
			held = append(held, resourcesOf(&conf.VRRP.Instances[i], conf))
		}

		var static announce.Resources
		addIPVLANs(conf.VRRP.Instances, held, &static, func(*announce.VMAC) error { return c.refusal }, slog.New(slog.DiscardHandler))

		var got []string
		for _, a := range held[0].Addresses {
			got = append(got, a.Device+map[int]string{vmacMetric: " routed"}[a.Metric])
		}

		for _, v := range static.VMACs {
			got = append(got, v.Name+" on "+v.Base+", "+v.IPVLAN)
		}

		for _, a := range static.Addresses {
			got = append(got, a.Prefix.String()+" on "+a.Device)
		}

		if diff := cmp.Diff(c.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", c.name, diff)
		}
	}
}

func TestIPVLANHasTheFamilyOfItsVIPs(t *testing.T) {
	t.Parallel()

	const instance = "vrrp_instance V {\ninterface eth0\nvirtual_router_id 1\nuse_ipvlan v0\nvirtual_ipaddress {\n%s\n}\n}\n"

	for vip, isIPv6 := range map[string]bool{"192.0.2.100": false, "2001:db8::100": true} {
		conf := load(t, fmt.Sprintf(instance, vip))

		want := announce.VMAC{Name: "v0", Base: "eth0", IPv6: isIPv6, IPVLAN: "bridge"}
		if diff := cmp.Diff(want, ipvlanOf(&conf.VRRP.Instances[0])); diff != "" {
			t.Errorf("%s (-want +got):\n%s", vip, diff)
		}
	}
}
