package recipe

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/report"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/deploy/host"
	"github.com/drover-lvs/drover/internal/deploy/plan"
	"github.com/drover-lvs/drover/internal/deploy/site"
)

const (
	// drained exists while deploy has the server drained, so that the run after a killed one ends the drain.
	drained   = plan.State + "/drained"
	isServing = "[ ! -e " + drained + " ]"

	drainInPlace     = "drover agent drain --keep-roles"
	handOverAndDrain = "drover agent drain"
	cancelDrain      = "drover agent drain --cancel\n"
	undrain          = cancelDrain + "rm -f " + drained + "\n"

	timedOut = 124 // the exit status of timeout(1)
)

// An obstacle keeps a drain from ending.
type obstacle int

const (
	noObstacle      obstacle = iota
	notBegun                 // the agent does not drain
	noDirector               // no director polls the agent
	unconfirmed              // a director has not seen the request
	indispensable            // a pool can't spare the server
	openConnections          // a download or a WebSocket goes on
)

// obstacleOf returns what the directors' reports have against the end of a drain.
func obstacleOf(s report.DrainStatus) obstacle {
	has := func(test func(report.Asker) bool) bool { return slices.ContainsFunc(s.Directors, test) }

	switch {
	case !s.Leaving:
		return notBegun
	case len(s.Directors) == 0:
		return noDirector
	case has(func(a report.Asker) bool { return a.Drain == nil }):
		return unconfirmed
	case has(func(a report.Asker) bool { return len(a.Drain.Kept) > 0 }):
		return indispensable
	case has(func(a report.Asker) bool { return a.Drain.Connections > 0 }):
		return openConnections
	}

	return noObstacle
}

// drain returns the code that takes a server out of the pools with one of the two commands. It waits up to the agent's
// drain_timeout, and then fails unless the obstacle is one of the tolerated.
func (r *recipe) drain(command string, tolerated ...obstacle) plan.Func {
	// The directors go on counting a connection that the server has reset. So once all have confirmed, the server's own
	// sockets decide.
	wait := command
	vips := append(r.VIPs(), r.VIP6)
	confirmed := []obstacle{openConnections}

	if command == drainInPlace { // it moves no role, so it can be interrupted, and the database's pools may keep the server
		wait = "timeout 3 " + command
		vips = []netip.Addr{r.VIP, r.VIP6}
		confirmed = append(confirmed, indispensable)
	}

	return func(ctx context.Context, m plan.Remote) error {
		for {
			_, err := m.Output(ctx, wait)
			failure, failed := errors.AsType[*host.ScriptError](err)
			if !failed {
				return err
			}

			s, err := agentPart[report.DrainStatus](ctx, m, "directors")
			if err != nil {
				return err
			}

			found := obstacleOf(s)
			if slices.Contains(confirmed, found) {
				if idle, err := isIdle(ctx, m, vips); idle || err != nil {
					return err
				}
			}

			switch {
			case failure.Status == timedOut:
				continue
			case found == noObstacle: // the last connection has just ended, or a role could not move
				_, err := m.Output(ctx, command)
				return err
			case slices.Contains(tolerated, found):
				m.Printf("%v\n", s.Err())
				return nil
			}

			return failure
		}
	}
}

// isIdle reports whether the machine has no connection on any of the VIPs. It ignores a VIP that is not valid.
func isIdle(ctx context.Context, m plan.Remote, vips []netip.Addr) (bool, error) {
	var filters []string
	for _, vip := range vips {
		if vip.Is4() {
			filters = append(filters, "src "+vip.String())
		} else if vip.Is6() {
			filters = append(filters, "src '["+vip.String()+"]'")
		}
	}

	sockets, err := m.Output(ctx, "ss -Htn state established state syn-recv "+strings.Join(filters, " or "))
	if err != nil {
		return false, fmt.Errorf("list the connections: %w", err)
	}

	return strings.TrimSpace(sockets) == "", nil
}

// awaitPools returns the code that fails while a director has the web server as down or draining.
func (r *recipe) awaitPools(server site.Machine) plan.Func {
	directors := only(r.Directors, r.isOld)

	return func(ctx context.Context, m plan.Remote) error {
		running := 0
		for _, d := range directors {
			director := m.On(d.Name)

			s, err := plan.Fetch[status.Snapshot](ctx, director, "drover status")
			if err != nil && isStopped(ctx, director, "drover") { // it has no pools
				continue
			}
			if err != nil {
				return err
			}

			running++
			if err := checkPools(&s, server.Address); err != nil {
				return fmt.Errorf("%w: see drover status on %s", err, d.Name)
			}
		}

		if running == 0 {
			return errors.New("no director runs")
		}

		return nil
	}
}

// checkPools returns an error if a web pool has the server as down or draining. The owner may have disabled it.
func checkPools(s *status.Snapshot, server netip.Addr) error {
	for _, pool := range s.VirtualServers {
		for _, rs := range pool.Servers {
			disabled := rs.Override != nil && rs.Override.Disabled

			switch {
			case rs.Address.Addr() != server || rs.Address.Port() == databasePort:
			case !rs.Alive:
				return fmt.Errorf("%v is down (%s)", rs.Address, rs.Reason)
			case rs.Leaving && !disabled:
				return fmt.Errorf("%v is draining", rs.Address)
			}
		}
	}

	return nil
}
