package twin

import (
	"reflect"
	"runtime"
	"slices"
	"strings"
)

// An allowance is a difference that we mean.
type allowance struct {
	entry  string // the words in bold of its entry in docs/features.md
	covers func(*moment, difference) bool
	parts  bool // keepalived does not get over it, so the scenario ends
	newer  bool // only Debian 13's keepalived needs it
}

// String returns the entry and the name of the function, because an entry can have several allowances.
func (a allowance) String() string {
	name := runtime.FuncForPC(reflect.ValueOf(a.covers).Pointer()).Name()
	return a.entry + " (" + name[strings.LastIndex(name, ".")+1:] + ")"
}

// A ruling sorts the differences after a step.
type ruling struct {
	unlisted []difference
	entries  []string // of the others
	parted   bool     // the twins go separate ways from here on
}

func (m *moment) rule() ruling {
	r := ruling{unlisted: m.violations()}
	renamed := *m
	renamed.keepalived = m.withDroversNames()
	if len(compare(m.keepalived, renamed.keepalived)) > 0 {
		r.entries = append(r.entries, vmacNames)
	}

	for _, d := range compare(renamed.keepalived, m.drover) {
		i := renamed.findAllowance(d)
		if i < 0 || m.isNeedlessMove(d) {
			r.unlisted = append(r.unlisted, d)
			continue
		}

		r.parted = r.parted || allowances[i].parts || d.kind() == "state" || d.kind() == "priority"
		if !slices.Contains(r.entries, allowances[i].String()) {
			r.entries = append(r.entries, allowances[i].String())
		}
	}

	return r
}

// findAllowance returns the index of the allowance that covers a difference, or -1. In a step that
// sets a priority, the events can differ in their states for one reason and in their priorities for
// another.
func (m *moment) findAllowance(d difference) int {
	i := slices.IndexFunc(allowances, func(a allowance) bool { return a.covers(m, d) })
	states := d.withoutPriorities()
	if i < 0 && d.isEvent() && states.keepalived != states.drover && m.about(d, m.setsPriority) {
		return slices.IndexFunc(allowances, func(a allowance) bool { return a.covers(m, states) })
	}
	return i
}

const vmacNames = "A VMAC's name depends only on the file"

var allowances = []allowance{
	{entry: "A VMAC exists only on the MASTER", covers: absentVMAC},
	{entry: "A VMAC changes other sysctls", covers: vmacSysctl},
	{entry: "A VMAC gets no second route to its network", covers: vmacSubnet},
	{entry: "`promote_secondaries` follows the VIPs", covers: promotion},
	{entry: "`promote_secondaries` follows the VIPs", covers: lostOwnAddress, parts: true},
	{entry: "An IPv4 route without a gateway has scope link", covers: linkScope},
	{entry: "Routes leave with their instance, or with the director", covers: leftRoute},
	{entry: "A deleted VIP, route, rule or VMAC is restored, and the instance stays MASTER", covers: restored},
	{entry: "A deleted VIP, route, rule or VMAC is restored, and the instance stays MASTER", covers: backByDetour, parts: true},
	{entry: "An IPv6 VIP is gone for a moment when its interface is set down", covers: leaseOnDownLink},

	{entry: "A FIFO's script keeps running through a reload", covers: keptReader},
	{entry: "A reload writes a priority to the FIFO only if a tracker has changed it", covers: repeatedPriority},
	{entry: "A reload that turns unicast or `use_vmac` on or off keeps the instance running", covers: keptRunning},
	{entry: "A reload that adds a script or a member of a sync group keeps the MASTER's VIPs", covers: keptMaster},
	{entry: "A route is there whenever its instance is MASTER", covers: lostAtReload, parts: true},
	{entry: "An instance that a reload adds waits for the first results of its scripts", covers: awaitedScript},
	{entry: "A reload that changes a VIP's prefix length keeps the instance MASTER", covers: newLength},
	{entry: "A reload that renames a VMAC moves the VIPs to it", covers: renamedVMAC, parts: true},
	{entry: "A script's `reverse` still applies after a reload", covers: forgottenReverse},
	{entry: "A tracker of both an instance and its sync group counts once", covers: countedTwice},
	{entry: "A reload that replaces an instance ends the old one first", covers: replaced},
	{entry: "A reload that replaces an instance ends the old one first", covers: steadyGroup},
	{entry: "A reload that ends a MASTER does not add its new VIPs", covers: strayVIP},
	{entry: "Deleting an instance notifies FAULT even if it is in FAULT", covers: secondFault},

	{entry: "An address owner goes from FAULT straight to MASTER", covers: ownerRecovers},
	{entry: "`init_fail` makes a script count as failed when the director starts", covers: initFail},
	{entry: "A state that changes together with the priority may be notified with the old or the new one", covers: eitherPriority},
	{entry: "A second fault does not notify FAULT again", covers: repeatedFault},
	{entry: "An instance that trades one fault for another stays in FAULT", covers: tradedFault},
	{entry: "A `track_file` that causes FAULT has no weight meanwhile", covers: faultyFile},
	{entry: "Each member of a sync group notifies FAULT if a script fails at the start", covers: silentFault},

	{entry: "An instance is in FAULT while its interface is missing", covers: missingLink},
	{entry: "An IPv6 instance is in FAULT while its interface is set down", covers: noLinkLocal},
	{entry: "An IPv6 instance with a VMAC recovers when its interface comes up", covers: lateLinkLocal},
	{entry: "An instance recovers when its interface is created again", covers: stuckAfterPlug},
	{entry: "An instance recovers when its interface is created again", covers: forgottenFault},
	{entry: "An instance recovers when its interface is created again", covers: twiceAfterPlug, newer: true},
	{entry: "An instance recovers when its interface is created again", covers: deafAfterPlug},
	{entry: "An instance stays in FAULT until all its interfaces work", covers: earlyRecovery, newer: true},
	{entry: "Adverts can come from a `static_ipaddress`", covers: staticSource},
	{entry: "A unicast instance waits in FAULT until the host has its `unicast_src_ip`", covers: missingSource},
}
