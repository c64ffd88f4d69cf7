package checkup

import (
	"fmt"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/text/shell"
)

// tunnel checks that something unpacks the director's packets, and that the reverse-path filter lets them in.
func (c *checkup) tunnel() {
	if c.unpacks {
		c.tunnelProgram()
		return
	}

	vips := c.addresses()
	ends := func(vip netip.Addr) []device {
		return slices.DeleteFunc(slices.Clone(c.facts.devices), func(d device) bool { return !d.unpacks(vip) })
	}
	if slices.ContainsFunc(vips, func(vip netip.Addr) bool { return len(ends(vip)) == 0 }) {
		command := "drover realserver up --keep --tunnel kernel"
		for _, vip := range vips {
			command += " --vip " + vip.String()
		}
		c.report.Add(problem.TunnelMissing, status.Values{"command": command})
	}

	at := slices.IndexFunc(vips, netip.Addr.Is4)
	if at < 0 { // IPv6 has no such filter
		return
	}

	tunnels := ends(vips[at])
	hasNoVIP := func(d device) bool { return !slices.ContainsFunc(vips, d.has) }
	if own := slices.DeleteFunc(slices.Clone(tunnels), hasNoVIP); len(own) > 0 {
		tunnels = own // the others may serve something else
	}

	for _, d := range tunnels {
		c.reversePath(&d, vips[at])
	}
}

// tunnelProgram checks that Drover's program is on every interface that should have it.
func (c *checkup) tunnelProgram() {
	if c.program == nil {
		return
	}

	add := func(code status.Code, interfaces []string) {
		if len(interfaces) > 0 {
			c.report.Add(code, status.Values{"interface": strings.Join(interfaces, ", "), "command": c.attach})
		}
	}
	add(problem.TunnelDetached, c.program.Detached)
	add(problem.TunnelInterfaceGone, c.program.Gone)

	if c.program.Tunnel == realserver.None && len(c.program.Detached)+len(c.program.Gone) == 0 {
		c.report.Add(problem.TunnelMissing, status.Values{"command": c.attach})
	}
}

// reversePath applies the kernel's rule: the higher of the two settings counts, and on a device without an address the
// loose filter is as strict as the strict one. The cure makes it loose on this device, and leaves the others protected.
func (c *checkup) reversePath(d *device, vip netip.Addr) {
	const strict = 1
	addressed := slices.ContainsFunc(d.addresses, func(p netip.Prefix) bool { return p.Addr().Is4() })
	if effective := max(d.rpFilter, c.facts.rpFilter); effective == 0 || effective != strict && addressed {
		return
	}

	settings := []string{"net/ipv4/conf/" + d.name + "/rp_filter=2"}
	single := netip.PrefixFrom(vip, 32)
	commands := []string{realserver.SysctlCommand(settings)}
	c.offer(commands[0], func() error { return setAll(settings) })

	if !addressed {
		commands = append(commands, fmt.Sprintf("ip address add %v dev %s", single, shell.Quote(d.name)))
		c.offer(commands[1], func() error { return changeAddress(netlink.AddrReplace, d.name, single) })
	}

	c.report.Add(problem.TunnelRPFilter, status.Values{
		"interface": d.name,
		"own":       strconv.Itoa(d.rpFilter),
		"all":       strconv.Itoa(c.facts.rpFilter),
		"command":   strings.Join(commands, " && "),
	})
}

// routes checks that replies can reach far clients, and with NAT that they pass the director.
func (c *checkup) routes() {
	for _, family := range []struct {
		name, ip string
		ipv6     bool
	}{{"IPv4", "ip", false}, {"IPv6", "ip -6", true}} {
		if !slices.ContainsFunc(c.addresses(), func(a netip.Addr) bool { return a.Is6() == family.ipv6 }) {
			continue
		}

		var gateways []string
		routes := slices.DeleteFunc(slices.Clone(c.facts.defaults), func(r defaultRoute) bool {
			return r.ipv6 != family.ipv6
		})
		for _, r := range routes {
			if r.gateway.IsValid() {
				gateways = append(gateways, r.gateway.String())
			}
		}

		switch named := c.Gateway.IsValid() && c.Gateway.Is6() == family.ipv6; {
		case named && !slices.Contains(gateways, c.Gateway.String()):
			v := status.Values{
				"gateway": c.Gateway.String(),
				"actual":  strings.Join(gateways, ", "),
				"command": family.ip + " route replace default via " + c.Gateway.String(),
			}

			if len(gateways) == 0 {
				v["actual"] = "no gateway"
				v["actual"+problem.InChinese] = "空"
			}

			c.report.Add(problem.WrongGateway, v)

		case len(routes) == 0:
			c.report.Add(problem.NoRouteBack, status.Values{
				"family":  family.name,
				"command": family.ip + " route add default via GATEWAY",
			})

		case !named && c.Mode == NAT:
			c.report.Skip("whether the default gateway is the director: name it with --gateway", "默认网关是否为调度器：请用 --gateway 指定调度器的地址")
		}
	}
}
