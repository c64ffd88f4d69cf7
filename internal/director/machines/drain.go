package machines

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// drainLasts is how long a drain continues after the last response of the agent that requested it. By then the health
// checks show whether the server is down, or only its agent.
const drainLasts = 2 * time.Minute

func (a *agent) noteLeaving() []status.Event {
	e := status.Event{Kind: kindMachine, By: "agent", From: a.address.String()}
	switch wants := a.report.DrainID != "" && time.Since(a.LastSeen) < drainLasts; {
	case wants && a.leaving.IsZero():
		a.leaving = a.LastSeen
		e.State = "LEAVING"
		e.Message = fmt.Sprintf("The agent at %s asks to drain its server", a.address)
	case !wants && !a.leaving.IsZero():
		a.leaving = time.Time{}
		a.progress = nil
		e.State = "SERVING"
		e.Message = fmt.Sprintf("The drain of %s has ended", a.address)
	default:
		return nil
	}

	return []status.Event{e}
}

// drain passes the addresses of the agents that request a drain to the pools, and updates the progress that is sent to
// those agents.
func (p *Part) drain(ctx context.Context) {
	p.mu.Lock()
	leaving := slices.DeleteFunc(slices.Clone(p.agents), func(a *agent) bool { return a.leaving.IsZero() })
	slices.SortStableFunc(leaving, func(a, b *agent) int { return a.leaving.Compare(b.leaving) })
	p.mu.Unlock()

	var addresses []netip.Addr
	for _, a := range leaving {
		addresses = append(addresses, a.address)
	}

	if p.pools.SetLeaving(ctx, addresses) != nil || len(leaving) == 0 { // SetLeaving fails only at a reload or at shutdown
		return
	}

	services, err := p.services()
	standby, errStandby := p.standby()
	if err = errors.Join(err, errStandby); err != nil { // the agents wait until their time is up, and say that we did not confirm
		p.host.Log.Debug("can't count the connections of draining servers", "error", err)
		return
	}

	servers := map[lvs.ServiceKey][]lvs.Destination{}
	for i := range services {
		servers[services[i].ServiceKey] = services[i].Destinations
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	for _, a := range leaving {
		a.progress = a.progressIn(servers, standby)
	}
}

// progressIn returns how far the drain of the agent's machine is: its open connections, and the
// services in which it still has a weight. The given servers come from the data path, so the result
// never confirms a drain that is not in effect.
func (a *agent) progressIn(servers map[lvs.ServiceKey][]lvs.Destination, standby []netip.Addr) *wire.DrainProgress {
	progress := &wire.DrainProgress{ID: a.report.DrainID, Copies: map[netip.Addr]int{}}
	for _, key := range a.services {
		vip := key.Addr.Addr()
		for _, d := range servers[key] {
			switch {
			case d.Addr.Addr() != a.address:
			case d.Weight > 0:
				progress.Kept = append(progress.Kept, key.Text())
			case slices.Contains(standby, vip):
				progress.Connections += int(d.ActiveConns)
				progress.Copies[vip] += int(d.ActiveConns)
			default:
				progress.Connections += int(d.ActiveConns)
				if key.Mark == 0 && !slices.Contains(progress.Forwards, vip) {
					progress.Forwards = append(progress.Forwards, vip)
				}
			}
		}
	}

	return progress
}
