package vrrp

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// A Problem is an inconsistency between the routers that share a VRID, as opposed to a local failure.
type Problem string

// The problems that raise an alarm.
const (
	SplitBrain     Problem = "split_brain"     // two routers are MASTER
	NoMaster       Problem = "no_master"       // no router has the VIPs, and none is about to take over
	OtherAddresses Problem = "other_addresses" // the MASTER advertises other VIPs than are configured here
	DataPath       Problem = "data_path"       // the data path has a wrong state for a VIP; see package failover
)

// Problems lists every kind of inconsistency between VRRP routers that raises an alarm, such as split brain.
var Problems = []Problem{SplitBrain, NoMaster, OtherAddresses, DataPath}

// An Alarm reports that a Problem has begun or, if Over is set, that it has ended.
type Alarm struct {
	Problem Problem
	Over    bool
	Since   time.Time
	What    string // the problem, in one sentence
	Advice  string // what the operator should check
	// Mismatch is the difference in settings that causes the problem, if the adverts show one.
	Mismatch Mismatch
}

// A detector raises and clears the alarms of one virtual router, based on the adverts that it sees.
// The caller supplies the time.
type detector struct {
	senders    map[netip.Addr]*sender // other routers that claim to be MASTER
	lastAdvert time.Time              // the last advert from any of them
	raised     map[Problem]Alarm
}

// A sender is another router whose adverts claim that it is MASTER.
type sender struct {
	first, last  time.Time // first and last advert of the current unbroken run
	interval     time.Duration
	priority     uint8
	refused      string // why we reject its adverts; empty if we accept them
	addressError string // how its VIPs differ from ours; empty if they match
	mismatch     Mismatch
}

// maxSenders limits the memory that forged adverts can use.
const maxSenders = 16

// observe records another router's advert, even a rejected advert. The string refused says why it was rejected, and
// addressError says how its list of VIPs differs from ours. Each is empty if there is no such fault.
func (d *detector) observe(
	now time.Time, source netip.Addr, a *Advert, refused, addressError string, mismatch Mismatch,
) {
	if a.Priority == resignPriority {
		delete(d.senders, source)
		return
	}

	d.lastAdvert = now

	s := d.senders[source]
	if s == nil && len(d.senders) >= maxSenders {
		return
	}

	if s == nil || now.Sub(s.last) > s.timeout() {
		s = &sender{first: now}
		d.senders[source] = s
	}

	s.last = now
	s.interval = a.Interval
	s.priority = a.Priority
	s.refused = refused
	s.addressError = addressError
	s.mismatch = mismatch
}

// timeout returns how long another router may send no advert and still count as MASTER: 3.5 of its advert intervals.
func (s *sender) timeout() time.Duration { return 3*s.interval + s.interval/2 }

// splitBrainGrace returns how long two routers may both be MASTER before it counts as split brain.
// It allows for one lost advert.
func splitBrainGrace(interval time.Duration) time.Duration {
	return max(interval+interval/2, 200*time.Millisecond)
}

// evaluate returns the alarms that have begun or ended since the last call. The time since is when
// state machine m entered its current state. linkDown means that no adverts can be received.
func (d *detector) evaluate(now time.Time, m *Machine, since time.Time, linkDown bool) []Alarm {
	for addr, s := range d.senders {
		if now.Sub(s.last) > s.timeout() {
			delete(d.senders, addr)
		}
	}

	var changed []Alarm
	for _, p := range Problems {
		what, advice := d.diagnose(p, now, m, since, linkDown)
		alarm, raised := d.raised[p]

		switch {
		case what != "" && !raised:
			alarm = Alarm{Problem: p, Since: now, What: what, Advice: advice}
			d.raised[p] = alarm
			changed = append(changed, alarm)
		case what == "" && raised:
			delete(d.raised, p)
			alarm.Over = true
			changed = append(changed, alarm)
		}
	}

	return changed
}

// diagnose returns a description of problem p and advice on it, or empty strings if the problem is absent.
func (d *detector) diagnose(
	p Problem, now time.Time, m *Machine, since time.Time, linkDown bool,
) (what, advice string) {
	if m.state == Init {
		return "", ""
	}

	switch p {
	case SplitBrain:
		return d.splitBrain(m, since)
	case NoMaster:
		return d.noMaster(now, m, since, linkDown)
	case OtherAddresses:
		return d.otherAddresses()
	}

	return "", ""
}

// noMaster looks for a silence so long that some router should have taken over.
func (d *detector) noMaster(now time.Time, m *Machine, since time.Time, linkDown bool) (what, advice string) {
	if m.state == Master {
		return "", ""
	}

	// The alarm stays raised until some router is MASTER.
	if alarm, raised := d.raised[NoMaster]; raised && !d.lastAdvert.After(alarm.Since) {
		return alarm.What, alarm.Advice
	}

	silence := now.Sub(latest(d.lastAdvert, since))
	if linkDown || silence <= 2*m.downInterval()+time.Second {
		return "", ""
	}

	advice = "this host is in " + m.state.String() +
		", and no other sends adverts: check drover vrrp here and on the others"
	return "nobody is MASTER: no host has the VIPs", advice
}

// otherAddresses looks for a MASTER whose adverts we accept, although they list different VIPs.
func (d *detector) otherAddresses() (what, advice string) {
	for _, addr := range d.senderAddrs() {
		s := d.senders[addr]
		if s.addressError == "" || s.refused != "" {
			continue
		}

		advice = "make virtual_ipaddress the same on all directors"
		if s.mismatch.Foreign {
			advice = "if it belongs to another cluster, give ours another virtual_router_id; otherwise " + advice
		}

		return fmt.Sprintf("%s is MASTER with different addresses: %s", addr, s.addressError), advice
	}

	return "", ""
}

// splitBrain looks for two routers that have both been MASTER for longer than splitBrainGrace: this
// host and another, or two others.
func (d *detector) splitBrain(m *Machine, since time.Time) (what, advice string) {
	all := d.senderAddrs()
	for i, addr := range all {
		s := d.senders[addr]

		overlap := s.last.Sub(latest(s.first, since))
		if m.state == Master && overlap >= splitBrainGrace(max(s.interval, m.settings.Interval)) {
			advice = "the other one does not receive our adverts: look for a firewall or a switch that drops them"
			if s.refused != "" {
				advice = "its adverts are refused here: " + s.refused
			}

			return fmt.Sprintf("two are MASTER, this host and %s (priority %d)", addr, s.priority), advice
		}

		for _, peerAddr := range all[:i] {
			peer := d.senders[peerAddr]
			if s.overlap(peer) >= splitBrainGrace(max(s.interval, peer.interval)) {
				what = fmt.Sprintf("two are MASTER, %s (priority %d) and %s (priority %d)",
					peerAddr, peer.priority, addr, s.priority)
				return what, "they do not receive each other's adverts, or refuse them"
			}
		}
	}

	return "", ""
}

// overlap returns how long both senders have been MASTER at the same time.
func (s *sender) overlap(peer *sender) time.Duration {
	end := s.last
	if peer.last.Before(end) {
		end = peer.last
	}

	return end.Sub(latest(s.first, peer.first))
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (d *detector) senderAddrs() []netip.Addr {
	all := make([]netip.Addr, 0, len(d.senders))
	for addr := range d.senders {
		all = append(all, addr)
	}

	slices.SortFunc(all, netip.Addr.Compare)
	return all
}

// cause returns the mismatch of the first sender that explains problem p. It prefers a peer to a router of another
// cluster.
func (d *detector) cause(p Problem) (found Mismatch) {
	for _, addr := range d.senderAddrs() {
		switch m := d.senders[addr].mismatch; {
		case m.Setting == "":
		case p == SplitBrain && !m.Foreign:
			return m
		case m.Foreign && !found.Foreign && (p == SplitBrain || p == OtherAddresses):
			found = m
		}
	}

	return found
}

// list returns the active alarms.
func (d *detector) list() []Alarm {
	var all []Alarm
	for _, p := range Problems {
		if a, ok := d.raised[p]; ok {
			a.Mismatch = d.cause(p)
			all = append(all, a)
		}
	}

	return all
}
