package failover

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestResources: the configured addresses and routes are installed while the host is MASTER, and removed afterwards. It
// runs in its own network namespace.
func TestResources(t *testing.T) {
	t.Parallel()

	for _, c := range []struct{ name, text, want string }{
		{
			"one VMAC name on two networks", `
vrrp_instance VI_1 {
    interface eth0
    use_vmac vrrp
    virtual_router_id 15
    virtual_ipaddress {
        192.0.2.100
    }
}
vrrp_instance VI_2 {
    interface eth1
    use_vmac vrrp
    virtual_router_id 15
    virtual_ipaddress {
        198.51.100.100
    }
}`, "192.0.2.100/32 on vrrp@eth0\n198.51.100.100/32 on vrrp4.15.eth1@eth1",
		},
		{
			"default routes of both families", `
vrrp_instance VI_1 {
    interface eth0
    virtual_router_id 51
    virtual_ipaddress {
        192.0.2.100
    }
    virtual_routes {
        default via 192.0.2.254 dev eth0
        default via inet6 2001:db8:2::254 dev eth0 metric 4
        default via 2001:db8:2::253/64 dev eth0 metric 5
        ::/0 via 2001:db8:2::252 dev eth0 metric 6
        default6 via 2001:db8:2::251 dev eth0 metric 7
        203.0.113.0/24 gw 192.0.2.253/24 dev eth0
    }
}`, "0.0.0.0/0 via 192.0.2.254 metric 0\n192.0.2.100/32 on eth0\n203.0.113.0/24 via 192.0.2.253 metric 0\n::/0 via 2001:db8:2::251 metric 7\n" +
				"::/0 via 2001:db8:2::252 metric 6\n::/0 via 2001:db8:2::253 metric 5\n::/0 via 2001:db8:2::254 metric 4",
		},
		{
			"addresses with peers", `
vrrp_instance VI_1 {
    interface eth0
    virtual_router_id 51
    virtual_ipaddress {
        192.0.2.100 peer 192.0.2.9
        192.0.2.101/24 peer 192.0.2.9/32
    }
}`, "192.0.2.100/32 peer 192.0.2.9/32 on eth0\n192.0.2.101/32 peer 192.0.2.9/32 on eth0",
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			file := filepath.Join(t.TempDir(), "k.conf")
			must.NoError(t, os.WriteFile(file, []byte(c.text), 0o600))
			conf, _, err := config.Load(file, config.Options{})
			must.NoError(t, err)

			links.Within(t, func() {
				before := stateOf(t)
				during := hold(t, conf)
				during = slices.DeleteFunc(during, func(line string) bool { return slices.Contains(before, line) })
				if diff := cmp.Diff(c.want, strings.Join(during, "\n")); diff != "" {
					t.Errorf("while it is MASTER (-want +got):\n%s", diff)
				}
				if diff := cmp.Diff(before, stateOf(t)); diff != "" {
					t.Errorf("afterwards (-before +after):\n%s", diff)
				}
			}, links.Interface{Name: "eth0", Addresses: []string{"192.0.2.1/24", "2001:db8:2::1/64"}}, links.Interface{Name: "eth1", Addresses: []string{"198.51.100.1/24"}})
		})
	}
}

// An inspectingHost is the real kernel, and records its state when the last address is first announced. Everything is
// installed by then.
type inspectingHost struct {
	announce.Host
	announced map[string]bool
	look      func(announced int)
}

func (h *inspectingHost) Announce(a announce.Address) error {
	h.announced[a.Prefix.String()] = true
	h.look(len(h.announced))
	return nil
}

// hold makes all virtual routers of a configuration MASTER, and returns the host's resulting state.
func hold(t *testing.T, c *config.Config) (state []string) {
	t.Helper()

	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()

	var resources []announce.Resources
	all := 0
	for i := range c.VRRP.Instances {
		h := resourcesOf(&c.VRRP.Instances[i], c)
		h.Lasts = 0 // there are no adverts to renew the addresses
		resources = append(resources, h)
		all += len(h.Addresses)
	}

	k := announce.NewManager(announce.Options{Log: func(text string) { t.Log(text) }, Kernel: &inspectingHost{announced: map[string]bool{}, look: func(announced int) {
		if announced == all {
			state = stateOf(t)
			cancel()
		}
	}}})

	k.Set(resources)
	own := map[string]bool{}
	for _, h := range resources {
		own[h.Name] = true
	}

	k.SetOwned(own)
	k.Run(ctx)
	return state
}

// stateOf returns the addresses and the main table's routes, one per line.
func stateOf(t *testing.T) (all []string) {
	t.Helper()

	all = links.Addresses(t)
	routes, err := netlink.RouteList(nil, netlink.FAMILY_ALL)
	must.NoError(t, err)

	for _, r := range routes {
		if r.Gw != nil {
			all = append(all, fmt.Sprintf("%s via %s metric %d", r.Dst, r.Gw, r.Priority))
		}
	}

	slices.Sort(all)
	return all
}
