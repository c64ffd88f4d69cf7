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
	DataPath       Problem = "data_path"       // the data path disagrees about who has the VIPs; raised by package failover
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

// observe records another router's advert, even a rejected one. The string refused says why it was rejected, and the
// string addresses says how its list of VIPs differs from ours. Each is empty if there is no such fault.
func (w *detector) observe(now time.Time, source netip.Addr, a *Advert, refused, addresses string, mismatch Mismatch) {
	s := w.senders[source]
	if a.Priority == 0 {
		delete(w.senders, source)
		return
	}

	w.lastAdvert = now
	if s == nil && len(w.senders) >= maxSenders {
		return
	}

	if s == nil || now.Sub(s.last) > s.timeout() {
		s = &sender{first: now}
		w.senders[source] = s
	}

	s.last = now
	s.interval = a.Interval
	s.priority = a.Priority
	s.refused = refused
	s.addressError = addresses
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
func (w *detector) evaluate(now time.Time, m *Machine, since time.Time, linkDown bool) []Alarm {
	for addr, s := range w.senders {
		if now.Sub(s.last) > s.timeout() {
			delete(w.senders, addr)
		}
	}

	var changed []Alarm
	for _, p := range Problems {
		what, advice := w.diagnose(p, now, m, since, linkDown)
		was, is := w.raised[p]
		switch {
		case what != "" && !is:
			w.raised[p] = Alarm{Problem: p, Since: now, What: what, Advice: advice}
			changed = append(changed, w.raised[p])
		case what == "" && is:
			delete(w.raised, p)
			was.Over = true
			changed = append(changed, was)
		}
	}

	return changed
}

// diagnose returns a description of problem p and advice on it, or empty strings if the problem is absent.
func (w *detector) diagnose(p Problem, now time.Time, m *Machine, since time.Time, linkDown bool) (what, advice string) {
	switch {
	case m.state == Init:

	case p == SplitBrain:
		return w.splitBrain(m, since)

	case p == NoMaster:
		if was, is := w.raised[p]; is && m.state != Master && !w.lastAdvert.After(was.Since) {
			return was.What, was.Advice // stays raised until some router is MASTER
		}

		silent := now.Sub(latest(w.lastAdvert, since))
		if m.state != Master && !linkDown && silent > 2*m.downInterval()+time.Second {
			return "nobody is MASTER: no host has the VIPs", "this host is in " + m.state.String() + ", and no other sends adverts: check drover vrrp here and on the others"
		}

	case p == OtherAddresses:
		for _, addr := range w.sorted() {
			if s := w.senders[addr]; s.addressError != "" && s.refused == "" {
				advice = "make virtual_ipaddress the same on all directors"
				if s.mismatch.Foreign {
					advice = "if it belongs to another cluster, give ours another virtual_router_id; otherwise " + advice
				}
				return fmt.Sprintf("%s is MASTER with different addresses: %s", addr, s.addressError), advice
			}
		}
	}

	return "", ""
}

// splitBrain looks for two routers that have both been MASTER for longer than splitBrainGrace: this
// host and another, or two others.
func (w *detector) splitBrain(m *Machine, since time.Time) (what, advice string) {
	all := w.sorted()
	for i, addr := range all {
		s := w.senders[addr]
		if m.state == Master &&
			s.last.Sub(latest(s.first, since)) >= splitBrainGrace(max(s.interval, m.settings.Interval)) {
			advice = "the other one does not receive our adverts: look for a firewall or a switch that drops them"
			if s.refused != "" {
				advice = "its adverts are refused here: " + s.refused
			}
			return fmt.Sprintf("two are MASTER, this host and %s (priority %d)", addr, s.priority), advice
		}

		for _, other := range all[:i] {
			o := w.senders[other]
			end := s.last
			if o.last.Before(end) {
				end = o.last
			}
			if end.Sub(latest(s.first, o.first)) >= splitBrainGrace(max(s.interval, o.interval)) {
				return fmt.Sprintf("two are MASTER, %s (priority %d) and %s (priority %d)", other, o.priority, addr, s.priority), "they do not receive each other's adverts, or refuse them"
			}
		}
	}

	return "", ""
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}

func (w *detector) sorted() []netip.Addr {
	all := make([]netip.Addr, 0, len(w.senders))
	for addr := range w.senders {
		all = append(all, addr)
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return all
}

// cause returns the mismatch of the first sender that explains problem p. A peer's goes before another cluster's.
func (w *detector) cause(p Problem) (found Mismatch) {
	for _, addr := range w.sorted() {
		switch m := w.senders[addr].mismatch; {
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
func (w *detector) list() []Alarm {
	var all []Alarm
	for _, p := range Problems {
		if a, ok := w.raised[p]; ok {
			a.Mismatch = w.cause(p)
			all = append(all, a)
		}
	}

	return all
}
