package doctor

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// dropCodes maps the counters of drops whose cause lies on the director to their problems.
var dropCodes = map[string]status.Code{
	"access":        problem.AccessDenies,
	"limit":         problem.LimitDenies,
	"unreachable":   problem.NoServerAccepts,
	"no_connection": problem.ConnectionsExpire,
	"no_route":      problem.DirectorDrops,
	"no_source":     problem.DirectorDrops,
	"table_full":    problem.DirectorDrops,
	"bucket_full":   problem.DirectorDrops,
	"half_open":     problem.DirectorDrops,
	"overload":      problem.DirectorDrops,
	"tunnel_mtu":    problem.DirectorDrops,
	"loopback":      problem.DirectorDrops,
	"resize":        problem.DirectorDrops,
	"internal":      problem.DirectorDrops,
}

// regularFor is how long after its last served connection a denied client is missed. Later the ban counts as intended.
const regularFor = 2 * time.Minute

// drops are the recent packets of one service that one counter has counted.
type drops struct {
	server      *server // any of the service's
	first, last Incident
	began       map[netip.AddrPort]time.Time // the first packet of each client's port
	repeated    map[netip.AddrPort]bool      // the ports that came again, as only a real client's do
}

// A dropKey names one counter's drops of one service.
type dropKey struct {
	service lvs.ServiceKey
	counter string
}

func (s *server) dropKey(counter string) dropKey {
	return dropKey{s.service.ServiceKey, counter}
}

// checkDrops finds the services whose clients the data path itself drops. It notes them in f.dropping for the next poll.
func checkDrops(f *Facts) (problems []status.Problem) {
	groups := f.groupDrops()
	dropping := map[dropKey]bool{}

	for _, d := range groups {
		if len(d.repeated) < leastFailures || d.last.At.Sub(d.first.At) < leastSpan || f.areOver(d) {
			continue
		}

		values := status.Values{
			"service":  d.server.vip.String(),
			"vip":      d.server.vip.Addr().String(),
			"count":    strconv.Itoa(len(d.repeated)),
			"counter":  d.last.Counter,
			"reason":   d.last.Help,
			"flow":     d.last.From.String(),
			"protocol": strings.ToLower(d.last.Protocol.String()),
		}

		if code := f.dropProblem(d, values); code != "" {
			problems = append(problems, f.describe(code, values))
			dropping[d.server.dropKey(d.last.Counter)] = true
		}
	}

	f.dropping = dropping
	return problems
}

// areOver reports whether more connections have passed since the last drop than did between two drops.
func (f *Facts) areOver(d *drops) bool {
	since := f.passedSince(d.server, d.last.At)
	between := f.passedSince(d.server, d.first.At) - since
	return since >= leastFailures+4*between/len(d.repeated) && f.At.Sub(d.last.At) > 2*handshakeTime
}

// isCurrent reports whether a drop still counts. The drops of a finding count for longer, or with few clients
// the finding would come and go.
func (f *Facts) isCurrent(s *server, i *Incident) bool {
	if f.dropping[s.dropKey(i.Counter)] {
		return f.At.Sub(i.At) < findingMemory
	}
	return f.At.Sub(i.At) < recently
}

// dropProblem returns the code for drops that concern enough clients, or "". A rule is meant to deny new clients.
func (f *Facts) dropProblem(d *drops, values status.Values) status.Code {
	code := dropCodes[d.last.Counter]
	passed := f.passedSince(d.server, d.first.At)
	regulars := 0
	client := d.last.From.Addr()
	for from := range d.repeated {
		at := f.known[clientKey{from.Addr(), d.server.vip}].connected
		if f.At.Sub(at) < regularFor || !at.IsZero() && passed == 0 {
			regulars++
			client = from.Addr()
		}
	}

	byRule := code == problem.AccessDenies || code == problem.LimitDenies
	values["client"] = client.String()
	if byRule && passed > 0 || regulars < leastFailures {
		values[problem.Tentative] = "true"
	}

	// The share of drops swings from poll to poll, so a finding needs only half as many to stay.
	passesPerDrop := 4
	if f.dropping[d.server.dropKey(d.last.Counter)] {
		passesPerDrop *= 2
	}

	past := f.arrivals[d.server.service.ServiceKey.String()]
	switch {
	case !byRule && passesPerDrop*len(d.repeated) >= passed, regulars >= leastFailures && passesPerDrop*regulars >= passed:
		return code
	case passed == 0 && past != nil && past.stopped(f.At):
		return code
	case d.server.service.Stats.InPkts == 0:
		return problem.OnlyDeniedClients
	}

	return ""
}

// groupDrops sorts the recent incidents by service and counter, in the order of their first packets.
func (f *Facts) groupDrops() (groups []*drops) {
	type end struct {
		protocol lvs.Protocol
		addr     netip.AddrPort
	}

	byKey := map[dropKey]*drops{}
	byEnd := map[end]*server{}
	for _, s := range f.servers {
		if s.service != nil && !f.vips[s.vip.Addr()].standby {
			byEnd[end{s.protocol, s.vip}] = s
			byEnd[end{s.protocol, s.to}] = s
		}
	}

	for _, i := range f.incidents {
		s := byEnd[end{i.Protocol, i.To}]
		client := i.From
		if i.Server.IsValid() {
			s = byEnd[end{i.Protocol, i.Server}]
			client = i.To
		}

		if s == nil || dropCodes[i.Counter] == "" || !f.isCurrent(s, &i) {
			continue
		}

		// An empty pool has a problem of its own, and its refusals must not be blamed on the scheduler after it has refilled.
		if i.Counter == "unreachable" && !s.poolServedAt(i.At) {
			continue
		}

		forgotten := i.Counter == "no_connection"
		if forgotten && (i.Closes || !f.open[[2]netip.AddrPort{i.From, i.To}]) { // it may never have had an entry here
			continue
		}

		d := byKey[s.dropKey(i.Counter)]
		if d == nil {
			d = &drops{server: s, first: i, began: map[netip.AddrPort]time.Time{}, repeated: map[netip.AddrPort]bool{}}
			byKey[s.dropKey(i.Counter)] = d
			groups = append(groups, d)
		}

		d.last = i
		if d.began[client].IsZero() {
			d.began[client] = i.At
		}
		if i.At.Sub(d.began[client]) > handshakeTime*3/4 || i.Counter == "unreachable" || forgotten { // a refused client does not repeat
			d.repeated[client] = true
		}
	}

	return groups
}

// poolServedAt reports whether the server's pool has a server that gets new connections, and already did at that time.
func (s *server) poolServedAt(at time.Time) bool {
	return slices.ContainsFunc(*s.siblings, func(sibling *server) bool {
		recoveredLater := sibling.health != nil && sibling.health.Since.After(at)
		return sibling.serving() && !sibling.joined.After(at) && !recoveredLater
	})
}

// passedSince returns how many sampled connections of a server's service have finished their handshakes since a time.
// It returns at least 1 if a Watch has seen a UDP service forward packets.
func (f *Facts) passedSince(s *server, since time.Time) (n int) {
	if s.protocol != lvs.TCP {
		a := f.arrivals[s.service.ServiceKey.String()]
		if a == nil || a.last.After(since.Add(2*time.Second)) {
			return 1
		}
		return 0
	}

	for _, sibling := range *s.siblings {
		n += len(slices.DeleteFunc(slices.Clone(f.sampled[sibling]), func(v sample) bool {
			return v.failed() || !v.FromClient.ACK || !v.Began.After(since)
		}))
	}

	return n
}
