package doctor

import (
	"net/netip"
	"slices"
	"strconv"
	"strings"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// checkOutcomes finds the services whose sampled connections fail. It compares the servers, and the
// clients, to see where.
func checkOutcomes(f *Facts) (problems []status.Problem) {
	for _, s := range f.servers {
		if s == (*s.siblings)[0] && !f.vips[s.vip.Addr()].standby {
			problems = append(problems, f.steadyFindings(*s.siblings)...)
		}
	}
	return problems
}

// samplesOf returns the samples of several servers, oldest first.
func (f *Facts) samplesOf(servers []*server) (all []sample) {
	for _, s := range servers {
		all = append(all, f.sampled[s]...)
	}

	slices.SortStableFunc(all, func(a, b sample) int { return a.Began.Compare(b.Began) })
	return all
}

// withFailures returns the servers that have a failed sample.
func (f *Facts) withFailures(servers []*server) []*server {
	return slices.DeleteFunc(slices.Clone(servers), func(s *server) bool {
		return !slices.ContainsFunc(f.sampled[s], sample.failed)
	})
}

// findingsOf returns what the current samples of a service's servers show.
func (f *Facts) findingsOf(servers []*server) map[*server]*finding {
	found := map[*server]*finding{}
	add := func(p status.Problem, hit ...*server) {
		shared := &finding{Problem: p, servers: len(hit), foundAt: f.At, failingAt: f.At}
		for _, s := range hit {
			found[s] = shared
		}
	}

	servers = slices.DeleteFunc(slices.Clone(servers), func(s *server) bool {
		return len(f.sampled[s]) == 0 || !s.judgedBySamples()
	})

	if total := tallyOf(f.samplesOf(servers)); total.failing() {
		failsNone := func(s *server) bool {
			return !slices.ContainsFunc(f.sampled[s], sample.failed) &&
				slices.ContainsFunc(f.sampled[s], func(v sample) bool {
					return v.outcome == served && v.Began.After(total.failures[0].Began)
				})
		}

		hit := f.withFailures(servers)
		if client, alone := total.onlyClient(); alone && len(hit) > 1 {
			add(f.aboutClient(client, hit, &total), hit...)
			return found
		}

		if len(hit) > 1 && !slices.ContainsFunc(servers, failsNone) {
			add(f.aboutOutcomes(hit, &total), hit...)
			return found
		}
	}

	for _, s := range servers {
		if t := tallyOf(f.sampled[s]); t.failing() {
			add(f.aboutOutcomes([]*server{s}, &t), s)
		}
	}

	return found
}

// judgedBySamples reports whether a server gets clients, and no failing check is about to take it out.
func (s *server) judgedBySamples() bool { return s.serving() && !s.failsCheck() }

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
	turnedAway:  problem.ClientsTurnedAway,
	tlsBroken:   problem.TLSHandshakesFail,
	unanswered:  problem.UDPUnanswered,
	silent:      problem.ClientsStalled,
	cutOff:      problem.ClientsCutOff,
}

// codeOf returns the code for a failed sample of a server.
func (s *server) codeOf(v sample) status.Code {
	switch {
	case v.outcome == denied && (v.Protocol == lvs.UDP || bansClient(v.Sample)):
		return problem.ClientsTurnedAway
	case v.Protocol == lvs.UDP:
		return problem.UDPUnanswered
	case s.service.Flags&lvs.ProxyProtocol != 0 && slices.Contains([]outcome{closedEmpty, turnedAway}, v.outcome):
		return problem.ProxyProtocolRejected
	}

	return outcomeCodes[v.outcome]
}

// A phrase is a value of a problem, in both languages.
type phrase struct{ english, chinese string }

func (p phrase) set(values status.Values, name string) {
	values[name] = p.english
	values[name+problem.InChinese] = p.chinese
}

// stageOf says how far a connection has got that hangs or was cut off.
func stageOf(v sample) phrase {
	client := &v.FromClient
	answered := v.outcome == silent || v.outcome == cutOff
	switch {
	case inTLSHandshake(client):
		return phrase{"in the TLS handshake", "TLS 握手期间"}
	case beginsWith(client, tlsHandshake):
		return phrase{"after the TLS handshake", "TLS 握手之后"}
	case answered, client.Greeted:
		return phrase{"after the server's first data", "服务器发出首批数据之后"}
	case client.Bytes == 0:
		return phrase{"before the server's greeting", "服务器发出欢迎信息之前"}
	case client.SentAt.IsZero():
		return phrase{"with a request that does not reach the director", "请求到达调度器之前"}
	}

	return phrase{"before the server's first byte", "服务器发出第一个字节之前"}
}

// aboutOutcomes returns the problem for the commonest failure at one server, or at several alike.
func (f *Facts) aboutOutcomes(servers []*server, t *tally) status.Problem {
	failures := t.commonest()
	s := servers[0]
	last := failures[len(failures)-1]
	code := s.codeOf(last)
	values := f.tallyValues(servers, t)
	values["client"] = last.Client.Addr().String()
	values["status"] = httpStatus(&last.FromServer)
	values["port"] = strconv.Itoa(int(last.Destination.Port()))
	values["vport"] = strconv.Itoa(int(last.Virtual.Port()))
	values["peer"] = last.Destination.String()
	values["url"] = "http://" + last.Destination.String() + "/"

	if code == problem.ClientsStalled || code == problem.ClientsCutOff {
		stageOf(last).set(values, "stage")
	}
	if refusal, refuses := refusalOf(last.Sample); refuses {
		refusal.set(values, "answer")
	}

	switch {
	case code == problem.RepliesLost:
		values["machine"] = values["router"]
		values["machine"+problem.InChinese] = values["router"+problem.InChinese]
	case len(servers) > 1 && (code == problem.LargePacketsLost || code == problem.PacketsLost): // they share the director's links
		delete(values, "machine")
	}

	anyoneCanCause := slices.Contains([]outcome{unfinished, stuck, repliesLost, closedEmpty, rejected, turnedAway, tlsBroken}, last.outcome)
	weakEvidence := t.regular < leastFailures && (len(failures) < manyFailures || anyoneCanCause)
	if weakEvidence || last.standsOut || last.outcome == waiting || last.outcome == denied {
		values[problem.Tentative] = "true"
	}
	if t.fromFewStrangers() {
		values[problem.Slight] = "true"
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
