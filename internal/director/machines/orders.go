package machines

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/internal/net/trust"
)

// agentClient returns a new client for the agent of the machine with the given name or address. It fails if that agent
// does not answer or is too old to take orders.
func (p *Part) agentClient(name string) (*trust.Client, error) {
	m := p.machineNamed(name)

	p.mu.Lock()
	plan := p.plan
	p.mu.Unlock()

	switch {
	case m == nil || plan.key == nil:
		return nil, control.NotFound("machine", "no machine is named %.64q: see drover machines", name)
	case m.State != status.Answers:
		return nil, control.Conflict("the agent of %s is %s: run the command on that machine instead", name, m.State)
	case m.report.Orders == nil:
		return nil, control.Conflict("the agent of %s is too old to take orders: upgrade it, or run the command there", name)
	}

	address, err := netip.ParseAddr(name)
	if err != nil {
		address = m.answersAt
	}

	client := trust.NewClient(plan.key, trust.Agent, netip.AddrPortFrom(address, plan.AgentPort), wire.MaxReportSize)
	client.Timeout += wire.PreflightTimeout
	return client, nil
}

// send forwards an order request to a machine's agent on behalf of the API caller. advice is added to the error if the
// agent does not answer.
func (p *Part) send(ctx context.Context, machine, path string, q wire.Request, advice string) (reply wire.Reply, err error) {
	if err := p.checkTarget(ctx, machine, q); err != nil {
		return reply, err
	}

	client, err := p.agentClient(machine)
	if err != nil {
		return reply, err
	}
	defer client.Close()

	q.Caller = control.CallerOf(ctx)
	if err := client.Call(ctx, path, q, &reply); err != nil {
		return reply, control.Refuse(http.StatusServiceUnavailable, fmt.Sprintf("%s did not answer (%v): %s",
			machine, err, advice))
	}

	if reply.Refusal != "" {
		return reply, control.Conflict("%s: %s", machine, control.OneLine(reply.Refusal))
	}

	return reply, nil
}

func (p *Part) preflight(ctx context.Context, machine string, o wire.Order) (wire.Plan, error) {
	if err := o.Validate(); err != nil {
		return wire.Plan{}, err
	}
	reply, err := p.send(ctx, machine, wire.PreflightPath, wire.Request{Order: o}, "try again")
	return reply.Plan, err
}

// An acceptedOrder is the last order that an agent has accepted from us. The agent's report shows
// it only at the next poll.
type acceptedOrder struct{ machine, id string }

func (p *Part) give(ctx context.Context, machine string, q wire.Request) (wire.Record, error) {
	if err := q.Validate(); err != nil {
		return wire.Record{}, err
	}

	// The audit needs the answer, even if the caller leaves.
	reply, err := p.send(context.WithoutCancel(ctx), machine, wire.OrderPath, q, "the order may have started; sending the same one again is safe")
	if err == nil {
		p.mu.Lock()
		p.accepted = acceptedOrder{machine, q.ID}
		p.mu.Unlock()
		control.Did(ctx, "gave %s an order: %s", machine, q.Order)
	}

	return reply.Record, err
}

// kindOrder is the kind of the events that report the end of an order: an operation, such as a
// restore, that an agent runs on request. Their state is DONE or FAILED.
const kindOrder status.Kind = "order"

// endedOrders returns an event for each order that has ended since the agent's previous report. The argument is that
// report's section on orders.
func (a *agent) endedOrders(before *wire.Offer) (events []status.Event) {
	if before == nil || a.report.Orders == nil {
		return nil
	}

	for _, r := range slices.Backward(a.report.Orders.Records) {
		known := slices.ContainsFunc(before.Records, func(old wire.Record) bool {
			return old.ID == r.ID && old.State == r.State
		})
		if known || r.State == wire.Running || r.Validate() != nil {
			continue
		}

		state := "DONE"
		verb := "has finished an order"
		level := slog.LevelInfo
		if r.State != wire.Done {
			state = "FAILED"
			verb = "could not finish an order"
			level = slog.LevelWarn
		}

		events = append(events, status.Event{
			Kind:    kindOrder,
			State:   state,
			Level:   level,
			Reason:  control.OneLine(r.Error),
			Message: fmt.Sprintf("The agent at %s %s: %s", a.address, verb, r.Order),
		})
	}

	return events
}
