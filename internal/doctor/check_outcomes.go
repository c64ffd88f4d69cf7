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

const (
	leastFailures = 3               // of a finding
	manyFailures  = 10              // from which new clients count like regular ones
	leastSpan     = 3 * time.Second // between the first and the last failure, so that one burst is no finding
)

// A tally sums up sampled connections, from the first that has failed.
type tally struct {
	failures []sample // oldest first
	served   []sample
	regular  int // failures of regular clients
	since    int // served connections since the last failure
}

// tallyOf sums up samples, oldest first. Some failures don't count while other connections are served: a waiting
// connection may be a long poll, and a denied request may be a dead link. If the client is new, an unfinished
// handshake may be forged, and a connection that was closed without data may be a scan.
func tallyOf(samples []sample) (t tally) {
	lastServed := -1
	for i, v := range samples {
		if v.outcome == served {
			lastServed = i
		}
	}

	for i, v := range samples {
		mayBeNoise := (v.outcome == unfinished || v.outcome == closedEmpty) && !v.regular
		nearServed := lastServed >= 0 && v.Began.Sub(samples[lastServed].Began) < 2*answerTime
		switch {
		case v.outcome == served && len(t.failures) > 0:
			t.served = append(t.served, v)
			t.since++
		case !v.failed(), (v.outcome == waiting || v.outcome == denied) && i < lastServed:
		case mayBeNoise && nearServed:
		default:
			t.failures = append(t.failures, v)
			t.since = 0
			if v.regular {
				t.regular++
			}
		}
	}

	return t
}

// failing reports whether enough connections fail for a finding: all of the latest, a fifth of the regular clients'
// connections, or a quarter of many.
func (t *tally) failing() bool {
	failed, served := len(t.failures), len(t.served)
	if failed < leastFailures || t.failures[failed-1].Began.Sub(t.failures[0].Began) < leastSpan || t.recovered() {
		return false
	}

	otherFailure := func(v sample) bool {
		return v.outcome != denied || v.Client.Addr() != t.failures[0].Client.Addr()
	}
	if !slices.ContainsFunc(t.failures, otherFailure) {
		return false // one client asks for what it can't have
	}

	fifthOfRegulars := t.regular >= leastFailures && 4*t.regular >= served
	quarterOfMany := failed >= manyFailures && 3*failed >= served
	return served == 0 || fifthOfRegulars || quarterOfMany
}

// recovered reports whether far more connections in a row were served than between two failures. A stall shows late, so
// these must have begun over a longer time than that takes.
func (t *tally) recovered() bool {
	between := len(t.served) - t.since
	last := t.failures[len(t.failures)-1]
	if t.since < leastFailures+8*between/len(t.failures) {
		return false
	}
	return between == 0 || t.served[len(t.served)-1].Began.Sub(last.Began) > 2*answerTime
}

// commonest returns the failures that have the most frequent outcome.
func (t *tally) commonest() []sample {
	byOutcome := map[outcome][]sample{}
	best := undecided
	for _, v := range t.failures {
		byOutcome[v.outcome] = append(byOutcome[v.outcome], v)
		if len(byOutcome[v.outcome]) >= len(byOutcome[best]) {
			best = v.outcome
		}
	}

	return byOutcome[best]
}

// onlyClient returns the client that has all failures and no served connection, if other clients are served.
func (t *tally) onlyClient() (netip.Addr, bool) {
	client := t.failures[0].Client.Addr()
	isOther := func(v sample) bool { return v.Client.Addr() != client }
	isSame := func(v sample) bool { return !isOther(v) }
	return client, t.regular > 0 && len(t.served) >= leastFailures && !slices.ContainsFunc(t.failures, isOther) && !slices.ContainsFunc(t.served, isSame)
}

// checkOutcomes finds the services whose sampled connections fail. It compares the servers, and the
// clients, to see where.
func checkOutcomes(f *Facts) (problems []status.Problem) {
	for _, s := range f.servers {
		if s == (*s.siblings)[0] && !f.vips[s.vip.Addr()].standby {
			problems = append(problems, f.outcomesOf(*s.siblings)...)
		}
	}
	return problems
}

func (f *Facts) outcomesOf(servers []*server) (problems []status.Problem) {
	servers = slices.DeleteFunc(slices.Clone(servers), func(s *server) bool {
		return len(f.sampled[s]) == 0 || !s.serving() || s.failsCheck() // a failing check will take it out
	})

	var all []sample
	for _, s := range servers {
		all = append(all, f.sampled[s]...)
	}

	slices.SortStableFunc(all, func(a, b sample) int { return a.Began.Compare(b.Began) })

	if total := tallyOf(all); total.failing() {
		failsNone := func(s *server) bool {
			return !slices.ContainsFunc(f.sampled[s], sample.failed) &&
				slices.ContainsFunc(f.sampled[s], func(v sample) bool {
					return v.outcome == served && v.Began.After(total.failures[0].Began)
				})
		}

		hit := slices.DeleteFunc(slices.Clone(servers), func(s *server) bool {
			return !slices.ContainsFunc(f.sampled[s], sample.failed)
		})
		if client, alone := total.onlyClient(); alone && len(hit) > 1 {
			return []status.Problem{f.aboutClient(client, hit, &total)}
		}

		if len(hit) > 1 && !slices.ContainsFunc(servers, failsNone) {
			return []status.Problem{f.aboutOutcomes(hit, &total)}
		}
	}

	for _, s := range servers {
		if t := tallyOf(f.sampled[s]); t.failing() {
			problems = append(problems, f.aboutOutcomes([]*server{s}, &t))
		}
	}

	return problems
}

var outcomeCodes = map[outcome]status.Code{
	unfinished:  problem.ClientsStuck,
	stuck:       problem.ClientsStuck,
	refused:     problem.ClientsRefused,
	repliesLost: problem.RepliesLost,
	tooLarge:    problem.LargePacketsLost,
	closedEmpty: problem.ClientsClosed,
	stalled:     problem.ClientsStalled,
	waiting:     problem.ClientsStalled,
	rejected:    problem.ProxyProtocolRejected,
	serverError: problem.ServerErrors,
	denied:      problem.ServerErrors,
	lossy:       problem.PacketsLost,
}

// aboutOutcomes returns the problem for the commonest failure at one server, or at several alike.
func (f *Facts) aboutOutcomes(servers []*server, t *tally) status.Problem {
	failures := t.commonest()
	s := servers[0]
	last := failures[len(failures)-1]
	code := outcomeCodes[last.outcome]
	values := f.tallyValues(servers, t)
	values["client"] = last.Client.Addr().String()
	values["status"] = last.FromServer.Status
	values["port"] = strconv.Itoa(int(last.Destination.Port()))
	values["vport"] = strconv.Itoa(int(last.Virtual.Port()))
	values["url"] = "http://" + last.Destination.String() + "/"

	if last.outcome == closedEmpty && s.service.Flags&lvs.ProxyProtocol != 0 {
		code = problem.ProxyProtocolRejected
	}

	switch {
	case code == problem.RepliesLost:
		values["machine"] = values["router"]
		values["machine"+problem.InChinese] = values["router"+problem.InChinese]
	case len(servers) > 1 && (code == problem.LargePacketsLost || code == problem.PacketsLost): // they share the director's links
		delete(values, "machine")
	}

	anyoneCanCause := slices.Contains([]outcome{unfinished, stuck, repliesLost, closedEmpty, rejected}, last.outcome)
	weakEvidence := t.regular < leastFailures && (len(failures) < manyFailures || anyoneCanCause)
	if weakEvidence || last.outcome == waiting || last.outcome == denied {
		values[problem.Tentative] = "true"
	}

	return f.describe(code, values)
}

func (f *Facts) aboutClient(client netip.Addr, servers []*server, t *tally) status.Problem {
	values := f.tallyValues(servers, t)
	values["client"] = client.String()
	values["machine"] = client.String()
	values["machine"+problem.InChinese] = ""
	return f.describe(problem.ClientFails, values)
}

// tallyValues returns the values that all problems about sampled connections have.
func (f *Facts) tallyValues(servers []*server, t *tally) status.Values {
	const mostNamed = 4
	s := servers[0]
	values := status.Values{
		"service": s.vip.String(),
		"vip":     s.vip.Addr().String(),
		"check":   f.checkCommand(s),
		"count":   strconv.Itoa(len(t.failures)),
		"total":   strconv.Itoa(len(t.failures) + len(t.served)),
	}

	var addresses []string
	for _, s := range servers[:min(len(servers), mostNamed)] {
		addresses = append(addresses, s.to.Addr().String())
	}

	if len(servers) > mostNamed {
		addresses = append(addresses, "...")
	}

	f.routerValues(s.vip.Addr(), values)
	values["servers"] = strings.Join(addresses, ", ")
	if len(servers) == 1 {
		f.serverValues(s.to.Addr(), values)
		return values
	}

	values["server"] = "its servers"
	values["server"+problem.InChinese] = "后端服务器"
	values["machine"] = f.name(s.to.Addr())

	return values
}
