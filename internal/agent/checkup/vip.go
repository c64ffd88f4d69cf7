package checkup

import (
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/vishvananda/netlink"
	"go4.org/netipx"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/internal/text/shell"
)

const hideFromARP = "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2"

// arp reports the ways in which neighbours learn a VIP from this server. The sysctls share a cause, so they give one
// finding. Deleting an address from a real interface is no safe repair: the operator may be logged in through it.
func (c *checkup) arp(leaks []realserver.Leak) {
	var settings []string
	var first *realserver.Leak
	for _, leak := range leaks {
		if len(leak.Settings) == 0 {
			c.report.Add(status.AnswersARP, leakValues(&leak, leak.Fix, leak.VIPs+" is on "+leak.Interfaces, leak.VIPs+" 配置在 "+leak.Interfaces+" 上"))
		} else {
			settings = append(settings, leak.Settings...)
			if first == nil {
				first = &leak
			}
		}
	}

	if first == nil {
		return
	}

	code := status.AnnouncesARP
	name := "arp_announce"
	command := realserver.SysctlCommand(settings)

	if first.Answers {
		code = status.AnswersARP
		name = "arp_ignore"
	}

	c.report.Add(code, leakValues(first, command, name+" does not hide it on "+first.Interfaces, first.Interfaces+" 的 "+name+" 没有隐藏它"))
	c.offer(command, func() error { return setAll(settings) })
}

func leakValues(leak *realserver.Leak, command, english, chinese string) status.Values {
	return status.Values{
		"vip":                          leak.VIPs,
		"interface":                    leak.Interfaces,
		"command":                      command,
		"evidence":                     english,
		"evidence" + problem.InChinese: chinese,
	}
}

// setAll applies settings that are written as for "sysctl -w".
func setAll(settings []string) error {
	for _, setting := range settings {
		name, value, _ := strings.Cut(setting, "=")
		if !strings.Contains(name, "/") {
			name = strings.ReplaceAll(name, ".", "/")
		}

		if err := sysctl.Set(name, value); err != nil {
			return err
		}
	}

	return nil
}

// address checks that the server has the VIP, as a single address or by a local route.
func (c *checkup) address(vip netip.Addr) {
	single := netip.PrefixFrom(vip, vip.BitLen())
	found := false
	for _, d := range c.facts.devices {
		for _, p := range d.addresses {
			if p.Addr() != vip {
				continue
			}

			found = true

			if p != single && d.hides() && c.coversNeighbours(p) {
				command := fmt.Sprintf("ip address delete %v dev %s && ip address add %v dev %[2]s",
					p, shell.Quote(d.name), single)
				c.report.Add(problem.VIPPrefix, status.Values{
					"vip":       vip.String(),
					"prefix":    p.String(),
					"network":   p.Masked().String(),
					"interface": d.name,
					"command":   command,
				})

				sharesSubnet := func(o netip.Prefix) bool { return o != p && o.Masked() == p.Masked() }
				if !slices.ContainsFunc(d.addresses, sharesSubnet) { // secondaries go with it
					c.offer(command, func() error { return replaceAddress(d.name, p, single) })
				}
			}
		}
	}

	if found || c.facts.isLocal(vip) {
		return
	}

	add := fmt.Sprintf("ip address add %v dev lo", single)
	command := add
	if vip.Is4() { // ARP first, or the server would take the VIP from the director
		command = hideFromARP + " && " + add
	}

	c.report.Add(problem.VIPMissing, status.Values{"vip": vip.String(), "command": command})
	if vip.Is4() {
		c.offer(hideFromARP, func() error { return setAll(strings.Fields(hideFromARP)[2:]) })
	}

	c.offer(add, func() error { return changeAddress(netlink.AddrAdd, "lo", single) })
}

// coversNeighbours reports whether a prefix overlaps the network of an ordinary interface.
func (c *checkup) coversNeighbours(p netip.Prefix) bool {
	return slices.ContainsFunc(c.facts.devices, func(d device) bool {
		return !d.hides() && slices.ContainsFunc(d.addresses, p.Overlaps)
	})
}

func replaceAddress(device string, old, with netip.Prefix) error {
	if err := changeAddress(netlink.AddrDel, device, old); err != nil {
		return err
	}

	if err := changeAddress(netlink.AddrReplace, device, with); err != nil {
		return errors.Join(err, changeAddress(netlink.AddrAdd, device, old))
	}

	return nil
}

func changeAddress(change func(netlink.Link, *netlink.Addr) error, device string, p netip.Prefix) error {
	link, err := netlink.LinkByName(device)
	if err == nil {
		ip := netipx.PrefixIPNet(p)
		ip.IP = p.Addr().AsSlice()
		err = change(link, &netlink.Addr{IPNet: ip})
	}
	if err != nil {
		return fmt.Errorf("change %v on %s: %w", p, device, err)
	}

	return nil
}
