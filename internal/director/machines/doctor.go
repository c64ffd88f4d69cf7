package machines

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/machines/clientcheck"
	"github.com/drover-lvs/drover/internal/doctor/examine"
	"github.com/drover-lvs/drover/internal/doctor/request"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// The limits of one examination.
const (
	mostByHand   = 8  // services that get a request
	checksAtOnce = 32 // agents that examine their machines
)

// SendByHand sends a compiled request, or if that is nil the configured ones, and returns the
// results that it has when ctx ends. A configured request is left to the director that forwards its
// service.
func (p *Part) SendByHand(ctx context.Context, c *config.Config, visit *checker.Visit) (results []status.ClientCheck) {
	var mu sync.Mutex // protects results
	var group sync.WaitGroup
	all := p.newSites()
	defer all.close()

	plans := plansByHand(c, visit)
	if visit != nil { // the verdict has the results of all configured checks
		results = tooMany(plans[min(len(plans), mostByHand):])
	}

	for _, plan := range plans[:min(len(plans), mostByHand)] {
		group.Go(func() {
			check := plan.newCheck()
			site, err := all.of(ctx, &plan)
			if err == nil {
				if len(site.Senders) == 0 {
					site.Senders = []clientcheck.Sender{{Name: "this director", Send: sendByRouter}}
				}
				site.Brief = visit == nil
				site.Trials = nil
				check.Round(ctx, site)
			}

			result := check.Status()
			if err != nil {
				result.Unsent = err.Error()
			} else if len(site.Servers) == 0 {
				result.Unsent = "the service has no real server in use"
			}

			mu.Lock()
			defer mu.Unlock()
			if err == nil || visit != nil {
				results = append(results, result)
			}
		})
	}

	group.Wait()
	slices.SortFunc(results, func(a, b status.ClientCheck) int { return a.Service.Compare(b.Service) })
	return results
}

// tooMany returns the results of the services beyond mostByHand.
func tooMany(plans []checkPlan) (results []status.ClientCheck) {
	for _, plan := range plans {
		result := plan.newCheck().Status()
		result.Unsent = fmt.Sprintf("at most %d services get one: put this VIP in the URL", mostByHand)
		results = append(results, result)
	}

	return results
}

// sendByRouter sends a request from the director that has the VIP. It has no other way out and back in.
func sendByRouter(ctx context.Context, q request.Request) request.Result {
	if !q.ByRouter {
		return request.NotSent("no other director or agent answers")
	}

	q.AtHome = false
	done := make(chan request.Result, 1)
	go func() { done <- request.Send(ctx, &q) }()

	select {
	case r := <-done:
		return r
	case <-ctx.Done():
		return request.NotSent("it ran out of time")
	}
}

// plansByHand returns the configured checks, or those for a request: one for each service with the URL's
// protocol and port, and with its address if the URL has one. A service whose client_check has that
// URL applies its options.
func plansByHand(c *config.Config, visit *checker.Visit) (plans []checkPlan) {
	if visit == nil {
		for _, check := range clientChecksOf(c, nil) {
			plans = append(plans, check.checkPlan)
		}
		return plans
	}

	vip, _ := netip.ParseAddr(visit.Host()) // a name matches every VIP
	for i := range c.VirtualServers {
		for _, key := range c.VirtualServers[i].Services {
			port := key.Addr.Port()
			portMatches := port == 0 || port == visit.Port()
			addressMatches := !vip.IsValid() || vip == key.Addr.Addr()
			if config.Speaks(visit, key.Protocol) && portMatches && addressMatches {
				settings := c.VirtualServers[i].ClientCheck
				if settings == nil || settings.URL != visit.URL {
					settings = &config.ClientCheck{Visit: *visit}
				}
				plans = append(plans, planOf(&c.VirtualServers[i], settings, key))
			}
		}
	}

	return plans
}

// Name returns the name of a real server's machine, or its address.
func (p *Part) Name(server netip.Addr) string {
	if m := p.machineNamed(server.String()); m != nil {
		return m.Name
	}
	return server.String()
}

// Sides has each agent that answers examine its machine for the services that it serves.
func (p *Part) Sides(ctx context.Context, c *config.Config) (sides []examine.Side) {
	p.mu.Lock()
	plan := p.plan
	p.mu.Unlock()

	for _, m := range p.machines() {
		for _, address := range m.Addresses {
			if m.State == status.Answers {
				sides = append(sides, examine.Side{Machine: m.Name, Address: address})
			}
		}
	}

	var group errgroup.Group
	group.SetLimit(checksAtOnce)

	questions := checkupsOf(c)
	for i := range sides {
		group.Go(func() error {
			client := trust.NewClient(plan.key, trust.Agent, netip.AddrPortFrom(sides[i].Address, plan.AgentPort), wire.MaxReportSize)
			defer client.Close()

			var answer wire.Findings
			if err := client.Call(ctx, wire.CheckupPath, questions[sides[i].Address], &answer); errors.Is(err, trust.ErrAnswer) {
				answer = wire.Findings{Error: "its agent is too old to examine it"}
			} else if err != nil {
				answer.Error = err.Error()
			}

			sides[i].Findings = answer.Faults[:min(len(answer.Faults), wire.MaxFaults)]
			sides[i].Error = answer.Error
			return nil
		})
	}

	_ = group.Wait() // each side has its own error
	return sides
}

// checkupsOf returns the question for each real server. A FULLNAT server needs no set-up, so it gets none.
func checkupsOf(c *config.Config) map[netip.Addr]wire.Checkup {
	modes := map[lvs.Forwarding]string{lvs.DirectRoute: "dr", lvs.Tunnel: "tun", lvs.Masquerade: "nat"}
	questions := map[netip.Addr]wire.Checkup{}
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		for j := range v.RealServers {
			d := &v.RealServers[j].Destination
			for _, key := range v.Services {
				mode := modes[d.Forwarding]
				at := key.Addr

				if mode == "" || key.Protocol != lvs.TCP {
					continue
				}
				if mode == "nat" {
					at = d.Addr
				}
				if questions[d.Addr.Addr()].Services == nil {
					questions[d.Addr.Addr()] = wire.Checkup{Services: map[string][]netip.AddrPort{}}
				}

				if services := questions[d.Addr.Addr()].Services; !slices.Contains(services[mode], at) {
					services[mode] = append(services[mode], at)
				}
			}
		}
	}

	return questions
}
