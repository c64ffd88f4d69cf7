package config

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/config/parse"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// corrections returns the lines that have always acted, but whose meaning a release has changed.
func (c *Config) corrections() parse.NewEffects {
	list := slices.Concat(c.corrected, c.VRRP.Corrections())

	for i := range c.VirtualServers {
		addVirtualCorrections(&list, &c.VirtualServers[i])
	}

	for _, script := range c.notifyScripts() {
		list.Add("0.3.0", script.At, "", "a notify script is not killed after a minute")
	}

	for _, hook := range c.Drover.Webhooks {
		list.Add("0.3.0", hook.At, "webhook",
			"problems are sent too, and a redirect other than 307 or 308 is a failure")
		if hook.Kind != "generic" && c.Drover.Alerts == "" {
			list.Add("0.5.0", hook.At, "webhook", `a chat robot gets incidents; to keep every event, write "alerts events"`)
		}
	}

	c.addConsoleCorrections(&list)
	return list
}

// addConsoleCorrections names the blocks with VIPs that no advert lists. The console used to answer on them.
func (c *Config) addConsoleCorrections(list *parse.NewEffects) {
	const effect = "the console hangs up on all VIPs: open it at the director's own address, or start it with --on-vips"

	advertised := map[netip.Addr]bool{}
	for i := range c.VRRP.Instances {
		in := &c.VRRP.Instances[i]
		for _, vip := range in.VIPs {
			advertised[vip.Prefix.Addr()] = true
		}

		if len(in.Excluded) > 0 {
			list.Add("0.5.0", in.At, "virtual_ipaddress_excluded", effect)
		}
	}

	isUnadvertised := func(k lvs.ServiceKey) bool { return !advertised[k.Addr.Addr()] }
	for i := range c.VirtualServers {
		if v := &c.VirtualServers[i]; slices.ContainsFunc(v.Services, isUnadvertised) {
			list.Add("0.5.0", v.At, "virtual_server", effect)
		}
	}
}

// moreNotifies is the same text for virtual and real servers, so Changes reports it only once.
const moreNotifies = "quorum_down, notify_down and notify_up run in more cases at a reload or stop"

func addVirtualCorrections(list *parse.NewEffects, v *VirtualServer) {
	if v.QuorumDown != nil {
		list.Add("0.4.0", v.At, "virtual_server", moreNotifies)
	}

	for _, block := range v.Discover {
		list.Add("0.4.0", block.At, "discover",
			"a server that leaves the list keeps its open connections, and a dubbo-go provider with weight=0 serves")
	}

	for i := range v.RealServers {
		addRealCorrections(list, &v.RealServers[i])
	}
}

func addRealCorrections(list *parse.NewEffects, r *RealServer) {
	if r.NotifyDown != nil || r.NotifyUp != nil {
		list.Add("0.4.0", r.At, "real_server", moreNotifies)
	}

	for i := range r.Checks {
		check := &r.Checks[i]
		if check.Dialog != nil && check.Dialog.Receive != "" {
			list.Add("0.3.0", r.At, check.Keyword(),
				"receive sees the whole answer, so anchor a pattern for the first value")
		}
		if check.Kind == checker.KindFile {
			list.Add("0.3.0", r.At, check.Keyword(), "a FILE_CHECK counts from the start")
		}
	}
}
