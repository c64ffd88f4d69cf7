package migrate

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

// Traffic is what a service has done while it was watched.
type Traffic struct {
	TCP        bool   `json:"tcp"`
	SCTP       bool   `json:"sctp,omitempty"`
	Attempts   uint64 `json:"attempts"`   // new connections
	Handshakes uint64 `json:"handshakes"` // new TCP and SCTP connections whose client has had an answer from the server
	Packets    uint64 `json:"packets"`    // from clients
	Replies    uint64 `json:"replies"`    // from NAT servers
	Open       uint64 `json:"open"`       // connections, at the end
}

// connects reports whether the service's protocol has a handshake.
func (t Traffic) connects() bool { return t.TCP || t.SCTP }

// A Verdict says whether a service works on the new data path.
type Verdict string

// The verdicts.
const (
	Works    Verdict = "works"
	Unproven Verdict = "unproven"
	Stopped  Verdict = "stopped"
)

// A Finding is the verdict on one service.
type Finding struct {
	Service  string  `json:"service"`
	Verdict  Verdict `json:"verdict"`
	Evidence string  `json:"evidence"`
	Before   Traffic `json:"before"`
	After    Traffic `json:"after"`
}

// A sample is a data path's state at one time.
type sample struct {
	services []lvs.ServiceState
	flows    map[flow]lvs.Connection
}

// watch returns the traffic of each service during m.Watch.
func (m *Move) watch(ctx context.Context, k active.Kind) (map[string]Traffic, error) {
	m.Say(fmt.Sprintf("Watching the traffic on %s for %v", k.Name(), m.Watch))
	var first, last sample

	read := func(s *sample) error {
		return m.with(k, false, func(t Table) (err error) {
			s.flows, err = byFlow(t)
			if err == nil {
				s.services, err = t.Services()
			}
			return err
		})
	}

	if err := read(&first); err != nil {
		return nil, err
	}

	if err := m.Host.Sleep(ctx, m.Watch); err != nil {
		return nil, context.Cause(ctx)
	}

	if err := read(&last); err != nil {
		return nil, err
	}

	return between(&first, &last), nil
}

func between(first, last *sample) map[string]Traffic {
	earlier := map[lvs.ServiceKey]lvs.Stats{}
	for i := range first.services {
		earlier[first.services[i].ServiceKey] = first.services[i].Stats
	}

	gain := func(from, to uint64) uint64 { return to - min(from, to) } // the counters may be zeroed
	all := map[lvs.ServiceKey]*Traffic{}
	for i := range last.services {
		s := &last.services[i]
		was := earlier[s.ServiceKey]
		all[s.ServiceKey] = &Traffic{
			TCP:      s.Protocol == lvs.TCP,
			SCTP:     s.Protocol == lvs.SCTP,
			Attempts: gain(was.Conns, s.Stats.Conns),
			Packets:  gain(was.InPkts, s.Stats.InPkts),
			Replies:  gain(was.OutPkts, s.Stats.OutPkts),
		}
	}

	services := indexOf(last.services)
	for id, c := range last.flows {
		s, _ := services.find(&c)
		if s == nil || c.Template {
			continue
		}

		t := all[s.ServiceKey]
		t.Open++

		if c.Protocol == lvs.UDP {
			continue
		}

		t.TCP = t.TCP || c.Protocol == lvs.TCP
		t.SCTP = t.SCTP || c.Protocol == lvs.SCTP

		was, known := first.flows[id]
		reopened := isClosing(&was) && !isClosing(&c)
		isNew := !known || was.Destination != c.Destination || reopened
		if isNew && !isHalfOpen(&c) && !mayBeRefused(&c) {
			t.Handshakes++
		}
	}

	named := map[string]Traffic{}
	for k, t := range all {
		named[k.String()] = *t
	}

	return named
}

// mayBeRefused reports whether an entry is in the state that a refusal leads to. SCTP's CLOSED is where every short
// association ends, so that one counts as served.
func mayBeRefused(c *lvs.Connection) bool {
	if c.Protocol == lvs.SCTP {
		return c.State == lvs.SCTPRejected
	}
	return c.State == lvs.StateClose
}

// The least numbers that are more than chance.
const (
	fewAttempts   = 3
	fewHandshakes = 10
	fewPackets    = 200
	// maxRepeats is more than the packets that a stalled connection repeats while it is watched.
	maxRepeats = 16
)

func judge(before, after map[string]Traffic) []Finding {
	all := []Finding{}
	for _, name := range slices.Sorted(maps.Keys(after)) {
		f := Finding{Service: name, Before: before[name], After: after[name]}
		f.Verdict, f.Evidence = verdictOf(f.Before, f.After)
		all = append(all, f)
	}

	return all
}

// verdictOf counts only answers as proof: clients send packets to a dead service too.
func verdictOf(before, after Traffic) (Verdict, string) {
	failedBefore := before.Attempts >= fewAttempts && before.Handshakes == 0
	packets := fmt.Sprintf("packets from clients: %d, before %d", after.Packets, before.Packets)
	switch {
	case after.Handshakes > 0:
		return Works, fmt.Sprintf("handshakes: %d, before %d", after.Handshakes, before.Handshakes)
	case after.connects() && after.Attempts >= fewAttempts && !failedBefore:
		return Stopped, fmt.Sprintf("none of %d new connections got through", after.Attempts)
	case before.Handshakes >= fewHandshakes:
		return Stopped, fmt.Sprintf("handshakes: 0, before %d", before.Handshakes)
	case before.Packets >= fewPackets && after.Packets < before.Packets/10:
		return Stopped, packets
	case before.Replies >= fewHandshakes && after.Replies == 0 && after.Packets >= fewAttempts:
		return Stopped, fmt.Sprintf("replies: 0, before %d", before.Replies)
	case after.connects() && after.Attempts >= fewAttempts:
		return Unproven, "no new connection got through, before the move either"
	case after.connects() && after.Packets >= max(fewPackets, before.Packets/2, maxRepeats*after.Open):
		return Works, packets
	case !after.connects() && after.Replies > 0:
		return Works, fmt.Sprintf("replies: %d, before %d", after.Replies, before.Replies)
	case after.Packets == 0:
		return Unproven, "no traffic"
	case !after.connects():
		return Unproven, "its replies don't pass the director"
	}

	return Unproven, "too little traffic"
}
