package checkup

import (
	"cmp"
	"context"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
)

// A Mode is the way in which the director forwards to this server.
type Mode string

// The modes.
const (
	DR  Mode = "dr"
	NAT Mode = "nat"
	TUN Mode = "tun"
)

// Options say what the server is meant to be. Examine finds out what it can of the rest.
type Options struct {
	VIPs    []netip.AddrPort // port 0: not known
	Mode    Mode             // "": TUN if a tunnel is set up, and otherwise DR
	Gateway netip.Addr       // for NAT, the director's address that must be the default gateway
	// Guess takes the addresses on lo, dummy and tunnel devices for VIPs, if neither VIPs nor Drover's record has any.
	Guess bool
}

// A checkup is one examination.
type checkup struct {
	Options
	facts    *facts
	report   *examine.Report
	guessed  bool // no operator has said that these are VIPs, so nothing is repaired
	recorded bool // the agent or "drover realserver" has set up the VIPs
	unpacks  bool // Drover's program is meant to take packets out of tunnels
	refused  int  // how many ports lack a listener

	program *realserver.Status // of Drover's tunnel program, if that is set up
	attach  string             // the command that attaches it again
}

// Examine adds the role, findings and repairs of a real server to the report. It adds nothing if there is no sign that
// this machine is one.
func Examine(ctx context.Context, r *examine.Report, o Options) error {
	f, err := readFacts()
	if err != nil {
		return err
	}

	c := &checkup{Options: o, facts: f, report: r}
	c.readRecord()
	c.complete()

	if len(c.VIPs) == 0 {
		return nil
	}

	if !firewall.ReadGeneration().Empty {
		if rules, err := firewall.Read(ctx); err != nil {
			r.Skip("the firewall: "+err.Error(), "防火墙："+err.Error())
		} else if rules != nil {
			f.firewall = rules
		}
	}

	var leaks []realserver.Leak
	if c.Mode != NAT && !c.onDirector() { // a director has to answer ARP
		if leaks, err = new(realserver.LeakFinder).Leaks(c.addresses()); err != nil {
			return err
		}
	}

	c.run(leaks)
	return nil
}

// readRecord adds what the agent or "drover realserver" has set up. Without them, or on a kernel that is too old for
// them, there is no record.
func (c *checkup) readRecord() {
	path, err := realserver.DefaultRecord()
	if err != nil {
		return
	}

	saved, err := realserver.SavedConfig(path)
	if err != nil {
		return
	}

	if len(c.VIPs) == 0 {
		c.recorded = true
		for _, vip := range saved.VIPs {
			c.VIPs = append(c.VIPs, netip.AddrPortFrom(vip, 0))
		}
	}

	if saved.Tunnel == realserver.XDP || saved.Tunnel == realserver.Kernel {
		c.Mode = cmp.Or(c.Mode, TUN)
	}

	if saved.Tunnel == realserver.XDP && len(saved.VIPs) > 0 {
		c.attach = realserver.AttachCommand(saved.VIPs[0])
		c.unpacks = true
		if c.program, err = realserver.ReadStatus(path); err != nil {
			c.report.Skip("Drover's tunnel program: "+err.Error(), "Drover 的隧道程序："+err.Error())
		}
	}
}

// complete guesses the VIPs and the mode from the devices, where they are not known. It leaves out
// the VIPs of which this machine is only the director: a real server's cures would break it.
func (c *checkup) complete() {
	c.guessed = len(c.VIPs) == 0
	for _, d := range c.facts.devices {
		for _, p := range d.addresses {
			if c.guessed && c.Guess && d.hides() && !d.forKubernetes() && !slices.Contains(c.addresses(), p.Addr()) {
				c.VIPs = append(c.VIPs, netip.AddrPortFrom(p.Addr(), 0))
			}
			if d.tunnel && slices.Contains(c.addresses(), p.Addr()) {
				c.Mode = cmp.Or(c.Mode, TUN)
			}
		}
	}

	c.VIPs = slices.DeleteFunc(slices.Clone(c.VIPs), func(vip netip.AddrPort) bool {
		name := vip.Addr().String()
		serves, directs := c.report.Directs[name]
		if directs && !serves && !c.recorded {
			c.report.Skip("--vip "+name+": this machine is its director; use --vip on the real servers", "--vip "+name+"：本机是它的调度器，--vip 应在真实服务器上使用")
			return true
		}

		return false
	})
}

// addresses returns the VIPs without their ports, each once.
func (c *checkup) addresses() (all []netip.Addr) {
	for _, vip := range c.VIPs {
		if !slices.Contains(all, vip.Addr()) {
			all = append(all, vip.Addr())
		}
	}
	return all
}

func (c *checkup) run(leaks []realserver.Leak) {
	c.report.Roles = append(c.report.Roles, examine.RealServer)
	c.report.VIPs = c.addresses()

	if c.Mode != NAT {
		c.arp(leaks)

		for _, vip := range c.addresses() {
			isRedirected := func(at netip.AddrPort) bool { return at.Addr() == vip && c.redirected(at) }
			if !slices.ContainsFunc(c.VIPs, isRedirected) || c.facts.has(vip) {
				c.address(vip)
			}
		}
	}

	for _, vip := range c.VIPs {
		if c.redirected(vip) {
			c.report.Skip("the program for "+vip.Addr().String()+": a NAT rule redirects its packets", vip.Addr().String()+" 的服务程序：NAT 规则重定向了它的报文")
			continue
		}
		c.listeners(vip)
		c.filter(vip)
	}

	switch c.Mode {
	case TUN:
		c.tunnel()
	case "":
		c.report.Skip("the tunnel end: if the director forwards by TUN, add --mode tun", "隧道端点：如果调度器使用 TUN 转发，请加上 --mode tun")
	}

	c.routes()
	if c.guessed && len(c.report.Findings) > 0 {
		c.report.Skip("whether these addresses are VIPs: --fix repairs only those that you name with --vip", "这些地址是否确为 VIP：--fix 只修复用 --vip 指定的地址")
	}
}

func (c *checkup) onDirector() bool {
	return slices.ContainsFunc([]examine.Role{examine.DroverDirector, examine.DataPath, examine.IPVS}, c.report.Has)
}

// offer adds a repair, unless the VIPs are only a guess. A director, or any machine with VRRP, gets
// none: there, VRRP adds the VIPs.
func (c *checkup) offer(command string, apply func() error) {
	if !c.guessed && !c.onDirector() && !c.report.Has(examine.Keepalived) {
		c.report.Offer(command, apply)
	}
}
