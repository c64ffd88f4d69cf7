package twin

import (
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/config/vrrpconf"
)

// This file is a model of what Drover must show after a step, whatever keepalived does. No allowance covers a departure
// from it, so a fault of keepalived can't hide one of Drover. The many steps in which the twins agree test the model.

// expected begins the key of a difference between Drover and the model, whose value takes the place of keepalived's.
const expected = "expected "

// violations returns where Drover departs from the model.
func (m *moment) violations() []difference {
	if started := m.history.last("start") > m.history.last("stop"); started != (m.drover["running"] != "") {
		return []difference{{expected + "running", strconv.FormatBool(started), strconv.FormatBool(!started)}}
	}

	wrong := m.wrongStates(false)
	if len(wrong) > 0 && m.peerPriority() > 0 && m.file.has("bfd_instance") { // the session may be up
		wrong = m.wrongStates(true)
	}

	return append(wrong, m.wrongResources()...)
}

// wrongResources returns the addresses, routes and rules that Drover lacks or holds, although its states say otherwise.
func (m *moment) wrongResources() (wrong []difference) {
	wanted := slices.DeleteFunc(m.file.resources(), func(r resource) bool {
		return m.drover["running"] == "" || r.owner != "" && m.drover["state "+r.owner] != "MASTER"
	})
	for _, r := range wanted {
		mayStayLost := r.noTrack && slices.ContainsFunc(m.history.Steps, r.isHitBy) && !r.isOn(m.keepalived) ||
			m.staysDeleted(r)
		if !r.isOn(m.drover) && r.fits(m.drover) && !mayStayLost {
			wrong = append(wrong, difference{expected + r.key, "held", m.drover[r.key]})
		}
	}

	for _, key := range slices.Sorted(maps.Keys(m.drover)) {
		for _, value := range values(m.drover[key]) {
			isWanted := func(r resource) bool { return r.key == key && r.matches(m.drover, value) }
			if isDirectors(key) && !slices.ContainsFunc(wanted, isWanted) {
				wrong = append(wrong, difference{expected + key, "", value})
			}
		}
	}

	return wrong
}

// staysDeleted reports whether an administrator has deleted a resource with no_track since the last
// reload, both hosts have lacked it before the step, and its instance has stayed MASTER.
func (m *moment) staysDeleted(r resource) bool {
	deletes := func(s Step) bool {
		return r.isHitBy(s) && !strings.HasPrefix(s.Line, "ip link ") && !strings.HasPrefix(s.Line, "ip address del ")
	}
	return r.noTrack && slices.ContainsFunc(m.sinceLoad().Steps, deletes) && !r.isOn(m.before[0]) && !r.isOn(m.before[1]) &&
		m.before[1]["state "+r.owner] == "MASTER"
}

// isDirectors reports whether a key is an address, route or rule that the host does not have by itself.
func isDirectors(key string) bool {
	if prefix, ok := strings.CutPrefix(key, "address "); ok {
		return !isOwn(netip.MustParsePrefix(prefix).Addr())
	}
	return strings.HasPrefix(key, "route ") && key != defaultRoute ||
		strings.HasPrefix(key, "rule ") && key != "rule from <nil>"
}

const defaultRoute = "route 0.0.0.0/0 table 254"

// wrongStates returns the states and priorities that don't follow from the trackers, the links and the peer.
func (m *moment) wrongStates(bfdUp bool) (wrong []difference) {
	if m.drover["running"] == "" {
		return nil
	}

	alone := map[string][]string{}
	tracks := m.config.VRRP.Tracks()
	for i := range m.config.VRRP.Instances {
		in := &m.config.VRRP.Instances[i]
		priority, failed := m.weigh(in, tracks[in.Name], bfdUp)
		alone[in.Name] = m.possibleStates(in, priority, failed)
		if key := "priority " + in.Name; m.drover[key] != strconv.Itoa(priority) {
			wrong = append(wrong, difference{expected + key, strconv.Itoa(priority), m.drover[key]})
		}
	}

	for _, name := range m.file.instances() {
		possible := alone[name]
		for _, member := range m.file.withGroup(name) {
			if alone[member] != nil {
				possible = lower(possible, alone[member])
			}
		}

		if key := "state " + name; !slices.Contains(possible, m.drover[key]) {
			wrong = append(wrong, difference{expected + key, strings.Join(possible, " or "), m.drover[key]})
		}
	}

	return wrong
}

// ranks orders the states. A sync group is in the lowest state of its members.
var ranks = []string{"FAULT", "BACKUP", "MASTER"}

// lower returns the states that two members can be in together. Each argument is a part of ranks.
func lower(a, b []string) []string {
	from := min(slices.Index(ranks, a[0]), slices.Index(ranks, b[0]))
	to := min(slices.Index(ranks, a[len(a)-1]), slices.Index(ranks, b[len(b)-1]))
	return ranks[from : to+1]
}

// possibleStates returns the states that an instance can be in, apart from its sync group.
func (m *moment) possibleStates(in *vrrpconf.Instance, priority int, failed bool) []string {
	link := m.drover["link "+in.Interface]
	peer := m.peerPriority()
	bridged := m.history.last("far ip link set "+in.Interface+" nomaster") <= m.history.last("far ip link set "+in.Interface+" master", "plug "+in.Interface)
	switch {
	case failed, link == "", link != "up" && !in.DontTrackDevice, !m.hasSource(in):
		return []string{"FAULT"}
	case peer == 0, link != "up", !bridged:
		return []string{"MASTER"}
	case peer == priority, peer < priority && in.NoPreempt, m.lacksOwnAddress(in.Interface), m.lacksSourceOf(in): // the peer's adverts may not arrive
		return []string{"BACKUP", "MASTER"}
	case peer > priority:
		return []string{"BACKUP"}
	}

	return []string{"MASTER"}
}

// lacksSourceOf reports whether the host lacks an instance's unicast_src_ip.
func (m *moment) lacksSourceOf(in *vrrpconf.Instance) bool {
	network := networks4[in.Interface]
	if in.Source.Is6() {
		network = networks6[in.Interface]
	}
	return in.Source.IsValid() && m.drover["address "+in.Source.String()+network.length] == ""
}

// hasSource reports whether an instance has an address to send adverts from.
func (m *moment) hasSource(in *vrrpconf.Instance) bool {
	switch {
	case in.Source.IsValid():
		return m.hadSource[in.Source] || !m.lacksSourceOf(in)
	case in.VIPs[0].Prefix.Addr().Is6():
		return m.drover["link-local "+in.Interface] != ""
	}

	return !m.lacksOwnAddress(in.Interface) || m.file.block("static_ipaddress").has(networks4[in.Interface].prefix)
}

// peerPriority returns 0 while no peer runs.
func (m *moment) peerPriority() int {
	priority, _ := strconv.Atoi(m.history.argument("peer "))
	return priority
}

// weigh returns an instance's effective priority, and reports whether a tracker puts it into FAULT.
func (m *moment) weigh(in *vrrpconf.Instance, track *vrrpconf.Track, bfdUp bool) (priority int, failed bool) {
	written := func(t vrrpconf.Tracked) int {
		value, _ := strconv.Atoi(m.history.argument("write " + t.Name + " ")) // it is 0 at first
		return value
	}

	priority = in.Priority
	count := func(t vrrpconf.Tracked, healthy bool, times int) {
		if t.Reverse {
			times = -times
		}
		if t.Weight == 0 {
			failed = failed || healthy == t.Reverse
		}

		failed = failed || t.Weight*times < -253
		if t.Weight*times >= -253 {
			priority += min(t.Weight*times, 253)
		}
	}

	binary := func(list []vrrpconf.Tracked, isHealthy func(vrrpconf.Tracked) bool) {
		for _, t := range list {
			if healthy := isHealthy(t); healthy == (t.Weight > 0) {
				count(t, healthy, 1)
			} else {
				count(t, healthy, 0)
			}
		}
	}

	binary(track.Interfaces, func(t vrrpconf.Tracked) bool { return m.drover["link "+t.Name] == "up" })
	binary(track.Scripts, func(t vrrpconf.Tracked) bool { return written(t) == 0 })
	binary(track.BFD, func(vrrpconf.Tracked) bool { return bfdUp })

	for _, t := range track.Files {
		count(t, written(t) == 0, written(t))
	}

	if in.Priority == 255 {
		return 255, failed
	}

	return min(max(priority, 1), 254), failed
}

// isNeedlessMove reports whether Drover has held a VIP only for a moment, or has dropped one for a
// moment without a cause.
func (m *moment) isNeedlessMove(d difference) bool {
	if d.kind() != "moves" || len(values(d.drover)) < 2 {
		return false
	}

	return d.drover != "removed, added" || !slices.ContainsFunc(m.oldFile.resources(), func(r resource) bool {
		was := m.oldFile.instance(r.owner)
		is := m.file.instance(r.owner)
		isReplaced := was.value("virtual_router_id") != is.value("virtual_router_id")
		hasCause := r.isHitBy(m.step) || m.before[1][r.key] != m.drover[r.key] || isReplaced || m.emptiesLink(is.value("interface"))
		return r.explains(d) && hasCause
	})
}

// emptiesLink reports whether the step has deleted the host's own IPv4 address from a link, and with it a
// static_ipaddress of the same subnet. Until Drover has restored that one, it has no source for its adverts.
func (m *moment) emptiesLink(link string) bool {
	network := networks4[link]
	isSecondary := func(r resource) bool {
		return r.kind == "address" && r.owner == "" && r.device == link &&
			r.prefix.Masked() == parsePrefix(network.prefix+"0"+network.length)
	}

	return m.step.Line == "ip address del "+network.prefix+"1"+network.length+" dev "+link &&
		slices.ContainsFunc(m.file.resources(), isSecondary)
}
