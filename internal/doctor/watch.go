package doctor

import (
	"cmp"
	"context"
	"errors"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/doctor/probe"
	"github.com/drover-lvs/drover/internal/lvs/firewall"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// holds says how long a problem must last before a Watch reports it, so that a change in progress raises no alarm.
// Problems that rest on a server's probes need two failures instead.
var holds = map[status.Code]time.Duration{
	problem.VIPNotHeld:          3 * time.Second,
	problem.VIPUnused:           time.Minute,
	problem.VIPOnBackup:         2 * time.Second,
	problem.ServerAnswersARP:    2 * time.Second,
	problem.VIPDuplicate:        3 * time.Second,
	problem.VRRPFiltered:        time.Second,
	problem.ServerNoReturnRoute: 2 * time.Second,
	problem.DirectorIsGateway:   2 * time.Second,
	problem.MarkUnset:           3 * time.Second,
	problem.SNATIgnored:         3 * time.Second,
	problem.TrackScriptFailing:  5 * time.Second,
	problem.VerdictIncomplete:   5 * time.Second,
	problem.NoServer:            3 * time.Second,
	problem.ServerDrained:       3 * time.Second,
	// The probes may yet name the cause of these.
	problem.ClientsStuck:   2 * time.Second,
	problem.ClientsRefused: 2 * time.Second,
	problem.ServersCutOff:  2 * time.Second,
}

// A Watch examines a running director again and again. It remembers what it has seen, and so needs few probes. It is
// not safe for concurrent use.
type Watch struct {
	source   Source
	readHost func() (Host, error)
	open     func(arpOnly bool) (network, error)
	close    func()
	rules    ruleCache

	histories map[path]*history
	vips      map[netip.Addr]*vipHistory
	macs      map[netip.Addr]probe.MAC
	syns      firstSYNs
	clients   clientWatch
	setUps    map[placement]setUp
	arrivals  map[string]*arrivals
	routers   map[netip.Addr]*delivery
	dropping  map[dropKey]bool
	packets   uint64                  // of all services, and the dropped packets
	packetAt  time.Time               // when that number last changed
	since     map[[2]string]time.Time // when each current problem was first seen
	reported  []status.Problem        // by the last poll
}

type vipHistory struct {
	probedAt  time.Time
	rightAt   time.Time // the last poll at which its owners were not wrong
	owners    []probe.MAC
	known     bool // owners is the result of a probe
	owned     bool // at the last poll
	everOwned bool
}

// NewWatch returns a Watch of the director in the network namespace of the thread that calls Poll.
func NewWatch(source Source) *Watch {
	rules := ruleCache{generation: firewall.ReadGeneration, read: firewall.Read}
	host := &hostCache{}
	sessions := &sessionCache{}

	return &Watch{source: source, readHost: host.read, open: sessions.open, rules: rules, close: func() {
		host.watcher.Close()
		sessions.close()
	}}
}

// Close releases the Watch's sockets.
func (w *Watch) Close() { w.close() }

// A Result is the outcome of one poll.
type Result struct {
	Problems []status.Problem
	// Acquitted identifies the servers that serve their clients and ignore the probes.
	Acquitted []string
	Clients   status.Clients
	Bases     status.Bases  // without the results of client_check
	Blind     error         // why the poll has missed connections, probes or netfilter's rules; the problems stand
	Interval  time.Duration // until the next poll: longer if no packet has come lately, and nothing is in doubt
	Work      time.Duration // how long it took, without waiting for answers
}

// Poll returns the current problems. Call it again after the result's Interval; it waits up to four seconds for probes. If it
// keeps failing, or keeps missing something, that becomes one of the problems, also beside an error.
func (w *Watch) Poll(ctx context.Context, noProbes bool) (Result, error) {
	began := time.Now()
	f, err := readFacts(ctx, w.source, w.readHost)
	if err != nil {
		f = &Facts{At: time.Now()}
		return Result{Problems: w.lasting(f.At, f.incomplete(err)), Interval: time.Second}, err
	}

	f.derive()
	w.recall(f, noProbes)

	var lookErr, sampleErr, probeErr error
	hasNews := w.hasNews(f)
	if hasNews {
		w.syns, lookErr = f.look(w.source, time.Now(), w.syns)
		f.readIncidents()
		sampleErr = f.readSamples()
	}

	w.recallTraffic(f, noProbes)
	work := time.Since(began)
	rulesErr := w.rules.update(ctx, f)

	if !noProbes {
		servers := dueServers(f)
		vips := w.dueVIPs(f)
		if probeErr = f.probe(ctx, w.open, servers, vips, dueRouters(f, len(servers) > 0)); probeErr != nil {
			vips = nil // they stay due, so that the error lasts
		}

		for _, vip := range vips {
			h := w.vips[vip]
			h.owners, h.known = f.owners[vip]
			h.probedAt = f.At
		}
	}

	for _, s := range f.servers {
		if s.failures == 1 { // one lost probe proves nothing
			unconfirmed := *s.history
			unconfirmed.probed.answers = answers{}
			unconfirmed.failures = 0
			s.history = &unconfirmed
		}
	}

	began = time.Now()
	r := Result{Blind: errors.Join(lookErr, sampleErr, probeErr, rulesErr)}
	r.Bases, r.Clients = w.clients.update(f, w.source)
	r.Problems = w.lasting(f.At, append(slices.DeleteFunc(f.judge(checkWeights), SourceNAT(f)), f.incomplete(r.Blind)...))
	w.dropping = f.dropping
	w.setUps = f.setUps(w.setUps)
	r.Problems = append(r.Problems, f.afterChanges(w.setUps, r.Problems)...)

	for _, s := range f.servers {
		if s.failures > 0 && f.acquitted(s) {
			r.Acquitted = append(r.Acquitted, s.key())
		}
	}

	for vip, d := range f.routers {
		if d.acquitted {
			r.Acquitted = append(r.Acquitted, routerKey(vip))
		}
	}

	r.Interval = sleep.SlowUnless(hasNews || len(r.Problems) > 0 || w.hasDoubts(), time.Second)
	r.Work = work + time.Since(began)
	return r, nil
}

// hasDoubts reports whether a probe has shown something that the next poll must confirm.
func (w *Watch) hasDoubts() bool {
	for _, h := range w.histories {
		if h.failures > 0 {
			return true
		}
	}

	for _, h := range w.vips {
		if h.hasWrongOwners() {
			return true
		}
	}

	return false
}

// incomplete returns the problem that err has kept a poll from seeing everything, or nil if err is nil.
func (f *Facts) incomplete(err error) []status.Problem {
	if err == nil {
		return nil
	}
	return []status.Problem{f.describe(problem.VerdictIncomplete, status.Values{"reason": err.Error()})}
}

// hasNews reports whether it is worth reading the connections: a packet has come lately, a handshake is open, or a
// finding rests on older drops.
func (w *Watch) hasNews(f *Facts) bool {
	packets := f.IncidentCount
	for i := range f.Services {
		packets += f.Services[i].Stats.InPkts
	}

	if packets != w.packets || w.packetAt.IsZero() {
		w.packets = packets
		w.packetAt = f.At
	}

	return len(w.syns) > 0 || len(w.dropping) > 0 || f.At.Sub(w.packetAt) < recently
}

// recall adds what earlier polls have shown to the facts. It forgets the servers and VIPs that are gone or on standby.
func (w *Watch) recall(f *Facts, noProbes bool) {
	histories := map[path]*history{}
	vips := map[netip.Addr]*vipHistory{}
	f.watched = true

	for _, s := range f.servers {
		h := w.histories[s.path]
		if h == nil || s.serving() && !h.inService {
			h = &history{since: f.At, joined: f.At, everPassed: h != nil && h.everPassed}
		}

		h.inService = s.serving()
		if noProbes || !s.worthProbing() {
			h.probed = result{}
			h.failures = 0
		}

		if mac, known := w.macs[s.to.Addr()]; known {
			f.macs[s.to.Addr()] = mac
		}

		s.history = h

		if !f.vips[s.vip.Addr()].standby {
			histories[s.path] = h
			s.countReplies(f.At)
			s.countConnections(f.At)
		}
	}

	for vip, state := range f.vips {
		h := cmp.Or(w.vips[vip], &vipHistory{})
		owned := f.Host.Holds(vip)
		if _, probed := f.vipQuery(vip); owned != h.owned || !probed || noProbes {
			*h = vipHistory{owned: owned, everOwned: h.everOwned || owned}
		}

		if h.known {
			f.owners[vip] = h.owners
		}

		state.routed = state.packets && !h.everOwned
		f.vips[vip] = state
		vips[vip] = h
	}

	w.histories = histories
	w.vips = vips
	w.macs = f.macs
}

// recallTraffic adds the past of the services and their routers to the facts. Call it after the
// look at the connections.
func (w *Watch) recallTraffic(f *Facts, noProbes bool) {
	if noProbes {
		w.routers = nil
	}

	f.arrivals = f.countArrivals(w.arrivals)
	f.routers = f.deliveries(w.routers)
	f.dropping = w.dropping
	w.arrivals = f.arrivals
	w.routers = f.routers
}

// lasting sets the problems' start times, and returns the problems that have lasted long enough. One that
// takes over from another problem of the same clients need not wait, or the verdict would be green in between.
func (w *Watch) lasting(now time.Time, problems []status.Problem) (kept []status.Problem) {
	since := map[[2]string]time.Time{}
	for _, p := range problems {
		id := [2]string{string(p.Code), p.What}
		since[id] = cmp.Or(w.since[id], now)
		p.Since = since[id]

		takesOver := func(old status.Problem) bool { return problem.FailSameClients(&old, &p) }
		if sleep.Elapsed(p.Since, now, holds[p.Code]) || slices.ContainsFunc(w.reported, takesOver) {
			kept = append(kept, p)
		}
	}

	w.since = since
	w.reported = kept

	return kept
}
