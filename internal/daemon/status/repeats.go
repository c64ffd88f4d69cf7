package status

import (
	"slices"
	"strings"
)

// A RepeatFilter detects problem events that repeat what another event has already reported, so that a person is
// notified once. Each receiver needs its own filter, because receivers get different events. The zero value is ready to
// use.
type RepeatFilter struct {
	failing map[topic]bool // whether the last event on each topic reported a failure
}

// A topic is the subject of a problem or an event, such as one real server. A problem repeats an event only if they
// share a topic.
type topic struct {
	kind Kind
	name string
}

// kindPool is the kind of subject that stands for all real servers of one virtual server together.
// RepeatFilter uses it to match a problem of a virtual server with the events of its real servers.
const kindPool Kind = "pool"

// Repeats reports whether e is a problem event whose news another event has already reported, so
// that the receiver of the notifications, such as a mail address, need not get it. Call it with all
// of that receiver's events, in order.
func (f *RepeatFilter) Repeats(e *Event) bool {
	if f.failing == nil {
		f.failing = map[topic]bool{}
	}

	if e.Kind != KindProblem || e.Problem == nil {
		for _, t := range eventTopics(e) {
			f.failing[t] = e.State != "" && !slices.Contains(goodStates, e.State)
		}
		return false
	}

	if e.Problem.Director != "" {
		return true // that director reports it
	}

	topics := problemTopics(e.Problem)
	known := func(t topic) bool {
		_, ok := f.failing[t]
		return ok
	}

	if e.State == ProblemRaised && slices.ContainsFunc(topics, func(t topic) bool { return f.failing[t] }) {
		return true
	}

	// A problem that was reported has had its topics deleted, below. So a known topic means that other events
	// cover the subject, and they report its recovery too, before or after e. The exception is the kinds in
	// withoutRecovery. A problem of such a kind has only one topic.
	if e.State == ProblemCleared &&
		slices.ContainsFunc(topics, known) &&
		!slices.Contains(withoutRecovery, topics[0].kind) {
		return true
	}

	for _, t := range topics { // older events say nothing about this problem
		delete(f.failing, t)
	}

	return false
}

// RepeatsIncident is like Repeats for a message about an incident, which repeats if all its causes do.
func (f *RepeatFilter) RepeatsIncident(e *Event) bool {
	state := ProblemRaised
	if e.State == IncidentResolved {
		state = ProblemCleared
	}

	repeats := true
	for _, p := range e.Incident.Problems {
		p.Director = "" // only one director sends an incident
		if p.Cause == "" && !f.Repeats(&Event{Kind: KindProblem, State: state, Problem: &p}) {
			repeats = false
		}
	}

	return repeats
}

// goodStates are the values of Event.State that mean that the event's subject is not failing.
var goodStates = []string{
	StateMaster, StateBackup, StateStop,
	"UP", "OVER", "DONE", "COMPLETE", "RELEASED", "CLEARED", "EXPIRED", "ANSWERS", "SERVING",
}

// withoutRecovery lists the kinds of event that report a failure, but never the recovery from it.
var withoutRecovery = []Kind{KindPart, KindDataPath}

func eventTopics(e *Event) []topic {
	switch e.Kind {
	case KindServer:
		return []topic{{KindServer, hostOf(e.RealServer)}, {kindPool, e.VirtualServer}}
	case KindOverride:
		return []topic{{KindOverride, hostOf(e.RealServer)}}
	case KindVirtual:
		return []topic{{KindVirtual, e.VirtualServer}}
	case KindVRRP, KindVRRPAlarm, KindBFD, KindBGP, KindRoute:
		return []topic{{e.Kind, e.Instance}}
	case KindPart:
		return []topic{{KindPart, e.Part}}
	case KindGuard, KindReload:
		return []topic{{e.Kind, ""}}
	case KindDataPath:
		if e.State == "FAILED" {
			return []topic{{KindDataPath, ""}}
		}
	}

	return nil
}

func problemTopics(p *Problem) []topic {
	server := topic{KindServer, p.Values["address"]}
	service := p.Values["service"]
	switch p.Code {
	case "server_down":
		return []topic{server}
	case "service_down", "sorry_serves":
		return []topic{server, {KindVirtual, service}}
	case "quorum_lost", "no_writer":
		return []topic{{KindVirtual, service}, {kindPool, service}}
	case "service_empty":
		return []topic{{KindVirtual, service}}
	case "server_disabled":
		return []topic{{KindOverride, server.name}}
	case "vrrp_fault":
		return []topic{{KindVRRP, p.Values["instance"]}}
	case "two_masters", "no_master", "other_addresses", "router_id_taken", "vip_misplaced":
		return []topic{{KindVRRPAlarm, p.Values["instance"]}}
	case "bfd_down":
		return []topic{{KindBFD, p.Values["instance"]}}
	case "bgp_down":
		return []topic{{KindBGP, p.Values["address"]}}
	case "bgp_withheld":
		return []topic{{KindRoute, p.Values["vip"]}}
	case "part_failed":
		return []topic{{KindPart, p.Values["part"]}}
	case "mass_failure":
		return []topic{{KindGuard, ""}}
	case "reload_refused":
		return []topic{{KindReload, ""}}
	case "datapath_frozen":
		return []topic{{KindDataPath, ""}}
	}

	return nil
}

// hostOf returns the address in a real server's name, such as "[192.0.2.11]:tcp:80".
func hostOf(name string) string {
	host, _, _ := strings.Cut(strings.TrimPrefix(name, "["), "]")
	return host
}
