package machines

import (
	"context"
	"errors"
	"net/netip"
	"slices"
	"sync"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/machines/clientcheck"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/trust"
)

const (
	requestsAtOnce = 24 // at one sender. With as many of the doctor's, that is less than a sender accepts.
	idleAtSender   = 8  // connections that stay open to one sender
)

// senders keeps the connections to the machines that send requests, for all checks.
type senders struct {
	*Part
	dialing sync.Mutex // protects lines
	lines   map[netip.AddrPort]*line
}

// A callFunc posts a question to another machine, as trust.Client.Call does.
type callFunc func(ctx context.Context, path string, question, answer any) error

type sendFunc = func(context.Context, request.Request) request.Result

// A line leads to one sender.
type line struct {
	client *trust.Client
	send   sendFunc
}

// A candidate is a machine that answers.
type candidate struct {
	clientcheck.Sender
	director bool
}

func (s *senders) close() {
	s.dialing.Lock()
	defer s.dialing.Unlock()

	for _, l := range s.lines {
		l.client.Close()
	}
}

// candidates returns the other machines that answer: directors first, then agents.
func (s *senders) candidates() (list []candidate) {
	s.mu.Lock()
	plan := s.plan
	s.mu.Unlock()

	add := func(name string, role trust.Role, at netip.AddrPort, addresses []netip.Addr) {
		if !overlap(addresses, plan.own) {
			list = append(list, candidate{clientcheck.Sender{Name: name, Addresses: addresses, Send: s.lineTo(plan.key, role, at).send}, role == trust.Director})
		}
	}

	for _, d := range s.otherDirectors() {
		if d.State == status.Answers {
			add(problem.OneLine(d.summary(plan.router).Name), trust.Director, netip.AddrPortFrom(d.address, plan.DirectorPort), []netip.Addr{d.address})
		}
	}

	for _, m := range s.machines() {
		if m.State == status.Answers {
			add(m.Name, trust.Agent, netip.AddrPortFrom(m.answersAt, plan.AgentPort), m.Addresses)
		}
	}

	return list
}

func (s *senders) lineTo(key trust.Credentials, role trust.Role, at netip.AddrPort) *line {
	s.dialing.Lock()
	defer s.dialing.Unlock()

	if s.lines == nil {
		s.lines = map[netip.AddrPort]*line{}
	}

	if s.lines[at] == nil {
		client := trust.NewClient(key, role, at, request.MaxSize)
		client.Timeout = (&request.Request{Visit: checker.Visit{Timeout: checker.LongestVisitTimeout}}).ResultTimeout() // each request has its own
		client.KeepIdle(idleAtSender)
		s.lines[at] = &line{client, queued(sendBy(client.Call))}
	}

	return s.lines[at]
}

// choose returns the candidates that the service admits. A machine that is both director and agent
// is listed as a director.
func (c *checkPlan) choose(candidates []candidate) (list []clientcheck.Sender) {
	var directors []netip.Addr
	named := map[string]bool{}
	for _, m := range candidates {
		if named[m.Name] || overlap(m.Addresses, directors) || !c.admits(m.Addresses) {
			continue
		}
		if m.director {
			directors = append(directors, m.Addresses...)
		}

		named[m.Name] = true
		list = append(list, m.Sender)
	}

	return list
}

func overlap(a, b []netip.Addr) bool {
	return slices.ContainsFunc(a, func(one netip.Addr) bool { return slices.Contains(b, one) })
}

// queued limits send to requestsAtOnce calls. Further ones wait for their turn.
func queued(send sendFunc) sendFunc {
	slots := make(chan struct{}, requestsAtOnce)
	return func(ctx context.Context, q request.Request) request.Result {
		select {
		case slots <- struct{}{}:
			defer func() { <-slots }()
			return send(ctx, q)
		case <-ctx.Done():
			return request.NotSent("it ran out of time")
		}
	}
}

// admits reports whether the allow lines of the service let one of a machine's addresses in.
func (c *checkPlan) admits(addresses []netip.Addr) bool {
	return !c.restricted ||
		slices.ContainsFunc(c.allow, func(p netip.Prefix) bool { return slices.ContainsFunc(addresses, p.Contains) })
}

// sendBy returns a function that has another machine send a request. It trusts no part of the result.
func sendBy(call callFunc) sendFunc {
	return func(ctx context.Context, q request.Request) (r request.Result) {
		ctx, cancel := context.WithTimeout(ctx, q.ResultTimeout())
		defer cancel()

		switch err := call(ctx, q.Path(), q, &r); {
		case errors.Is(err, trust.ErrAnswer) && q.Path() != request.Path:
			return request.NotSent("its version of Drover can't send this request: upgrade it")
		case errors.Is(err, trust.ErrAnswer):
			return request.NotSent("its version of Drover can't send requests")
		case err != nil && ctx.Err() != nil:
			return request.NotSent("it does not answer in time")
		case err != nil:
			return request.NotSent("it does not answer: " + err.Error())
		case !slices.Contains(checker.Stages, r.Stage):
			return request.NotSent("its version of Drover reports an unknown result")
		}

		r.Reason = problem.OneLine(r.Reason)
		r.Router = r.Router.WithZone("")
		r.ReplyFrom = r.ReplyFrom.WithZone("")
		r.Flaw = checker.Flaw(problem.OneLine(string(r.Flaw)))
		return r
	}
}
