package failover

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

// These tables say how keepalived's dumps write address scopes, routing tables and types of authentication.
var (
	scopeNames   = map[int]string{0: "global", 200: "site", 253: "link", 254: "host"}
	tableNumbers = map[string]string{"main": "254", "default": "253", "local": "255"}
	authNames    = map[vrrp.AuthType]string{
		vrrp.AuthNone: "none",
		vrrp.AuthPass: "SIMPLE_PASSWORD",
		vrrp.AuthAH:   "IPSEC_AH",
	}
)

// interfaceText returns an address's interface name as in keepalived's dumps, where a VMAC is NAME@PARENT.
func interfaceText(res *announce.Resources, a *announce.Address) string {
	for _, v := range res.VMACs {
		if v.Name == a.Device {
			return v.Name + "@" + v.Base
		}
	}
	return a.Device
}

// vipText formats a VIP as in keepalived's dumps.
func vipText(res *announce.Resources, v *vrrpconf.VIP, a *announce.Address, set bool) string {
	text := v.Prefix.String()
	if v.Prefix.IsSingleIP() {
		text = v.Prefix.Addr().String()
	}
	if a.Broadcast.IsValid() {
		text += " brd " + a.Broadcast.String()
	}

	text += " dev " + interfaceText(res, a)
	if v.UseVMAC {
		text += " use_vmac"
	}

	text += " scope " + scopeNames[v.Scope]
	if v.Label != "" {
		text += " label " + v.Label
	}
	if v.Peer.IsValid() {
		text += " peer " + v.Peer.String()
	}
	if v.Prefix.Addr().Is6() {
		text += either(v.Prefix.IsSingleIP(), " deprecated", " preferred_lft forever")
	}

	if set {
		text += " set"
		if res.NoAccept {
			text += " nftable_set"
		}
	}

	return text
}

// routeText formats a route as in keepalived's dumps. It covers only the common options.
func routeText(r *vrrpconf.Route) string {
	verb := "prepend "
	if r.Type != "unicast" {
		verb = "add " + r.Type + " "
	}

	to := r.To.String()
	if r.To.Bits() == 0 {
		to = "default"
	}

	text := verb + to
	if via := wordAfter(r.Words, "via"); via != "" {
		family := either(r.To.Addr().Is6(), "inet6", "inet")
		text += " via " + family + " " + via
	}

	if r.Device != "" {
		text += " dev " + r.Device
	}

	untracked := slices.Contains(r.Words, "no_track")
	if !untracked {
		text += " proto 18" // RTPROT_KEEPALIVED
	}

	if metric := wordAfter(r.Words, "metric", "priority", "preference"); metric != "" {
		text += " metric " + metric
	}

	if untracked || r.Device == "" {
		text += " no_track"
	}

	return text
}

// ruleText formats a rule as in keepalived's dumps.
func ruleText(r *vrrpconf.Rule) string {
	text := "from " + cmp.Or(wordAfter(r.Words, "from"), "all")
	if to := wordAfter(r.Words, "to"); to != "" {
		text += " to " + to
	}

	text += fmt.Sprintf(" priority %d tos 0x0 protocol 18", r.Preference)
	if table := wordAfter(r.Words, "table", "lookup"); table != "" {
		text += " lookup " + cmp.Or(tableNumbers[table], table)
	}

	return text
}

// wordAfter returns the value of the first option in words that has any of the given names, or "".
func wordAfter(words []string, names ...string) string {
	for i, word := range words[:max(len(words)-1, 0)] {
		if slices.Contains(names, word) {
			return words[i+1]
		}
	}
	return ""
}

// writeTopology writes one virtual router as in keepalived's data dump (SIGUSR1).
func writeTopology(out *strings.Builder, in *vrrpconf.Instance, s *vrrp.Status, d *dumpedData, group string) {
	line := func(format string, args ...any) { fmt.Fprintf(out, "   "+format+"\n", args...) }

	fmt.Fprintf(out, " VRRP Instance = %s\n", in.Name)
	line("VRRP Version = %d", in.Version)

	if group != "" {
		line("Sync group = %s", group)
	}

	runs := s.State != vrrp.Init
	if runs {
		line("State = %s", s.State)
		if s.State == vrrp.Backup && s.LastAdvert.Addr.IsValid() {
			line("Master router = %s", s.LastAdvert.Addr)
			line("Master priority = %d", s.LastAdvert.Priority)
		}

		line("Wantstate = %s", s.State)
		line("Number of interface and track script faults = %d", len(s.Faults))
		line("Last transition = %.6f (%s)", d.LastTransition, s.Since.Format("Mon Jan _2 15:04:05.000000 2006"))
	} else {
		line("Wantstate = %s", either(in.Master, status.StateMaster, status.StateBackup))
	}

	if d.VMACInterface != "" {
		kind := either(in.HasIPVLAN(), "ipvlan", "vmac")
		xmitBase := either(in.VMAC.Base, ", xmit base i/f", "")
		line("Interface = %s, %s on %s%s", d.VMACInterface, kind, in.Interface, xmitBase)
	} else {
		line("Interface = %s", in.Interface)
	}

	if s.Source.IsValid() {
		line("Using src_ip = %s%s", s.Source, either(in.Source.IsValid(), " (from configuration)", ""))
	}
	if len(in.Peers) == 0 && in.Multicast.Is4() {
		line("Multicast address %s", in.Multicast)
	}

	line("Gratuitous ARP delay = %.0f", d.GARPDelay)
	line("Gratuitous ARP repeat = %d", d.GARPRepeat)
	line("Gratuitous ARP refresh = %.0f", d.GARPRefresh)
	line("Gratuitous ARP refresh repeat = %d", d.GARPRefreshRepeat)
	line("Gratuitous ARP lower priority delay = %.0f", d.GARPLowerDelay)
	line("Gratuitous ARP lower priority repeat = %d", d.GARPLowerRepeat)
	line("Down timer adverts = %d", in.DownTimerAdverts)
	line("Send advert after receive lower priority advert = %v", !in.LowerNoAdvert)
	line("Send advert after receive higher priority advert = %v", in.HigherSend)
	line("Virtual Router ID = %d", in.VRID)
	line("Priority = %d", in.Priority)

	if runs {
		line("Effective priority = %d", s.Priority)
		line("Total priority = %d", s.Priority)
	}

	if in.Version == 2 {
		line("Advert interval = %v sec", in.Advert.Seconds())
	} else {
		line("Advert interval = %v milli-sec", in.Advert.Milliseconds())
	}

	line("Accept = %s", either(d.Accept == 1, "enabled", "disabled"))
	line("Preempt = %s", either(!in.NoPreempt, "enabled", "disabled"))

	if in.PreemptDelay > 0 {
		line("Preempt delay = %v secs", in.PreemptDelay.Seconds())
	}

	line("Promote_secondaries = %s", either(in.Promote, "enabled", "disabled"))
	if in.Version == 2 {
		line("Authentication type = %s", authNames[vrrp.AuthType(d.AuthType)])
	}

	writeList(out, fmt.Sprintf("Virtual IP (%d)", len(d.VIPs)), d.VIPs)
	writeList(out, "Virtual IP Excluded ", d.Excluded)

	if len(in.Peers) > 0 {
		var peers []string
		for _, p := range in.Peers {
			peers = append(peers, fmt.Sprintf("%s min_ttl %d max_ttl %d", p.Addr, p.MinTTL, p.MaxTTL))
		}
		writeList(out, "Unicast Peer ", peers)
	}

	writeList(out, "Virtual Routes ", d.Routes)
	writeList(out, "Virtual Rules ", d.Rules)
	line("Using smtp notification = %s", either(in.SMTPAlert, "yes", "no"))
	line("Notify deleted = %s", either(in.Notify.ReportDeleted, "Deleted", "Fault"))
}

// writeGroups writes the sync groups as in keepalived's data dump. states has the state of each instance.
func writeGroups(out *strings.Builder, groups []vrrpconf.SyncGroup, states map[string]vrrp.State) {
	if len(groups) > 0 {
		out.WriteString("------< VRRP Sync groups >------\n")
	}

	for i := range groups {
		g := &groups[i]
		state := vrrp.GroupState(g.Members, func(name string) vrrp.State { return states[name] })

		fmt.Fprintf(out, " VRRP Sync Group = %s, %s\n", g.Name, state)
		writeList(out, "VRRP member instances ", g.Members)
	}
}

// either chooses between two texts: it returns a if the condition (yes) is true, and b otherwise.
func either(yes bool, a, b string) string {
	if yes {
		return a
	}
	return b
}

func writeList(out *strings.Builder, title string, list []string) {
	if len(list) > 0 {
		fmt.Fprintf(out, "   %s:\n     %s\n", title, strings.Join(list, "\n     "))
	}
}
