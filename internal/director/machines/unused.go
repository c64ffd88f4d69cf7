package machines

import (
	"cmp"
	"fmt"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// mostMembers is how many database servers of an agent's report are examined. It bounds the work that one report can
// cause.
const mostMembers = 64

// unused returns the database servers to which this director would send no writes if they became the primary.
func (w *writers) unused(database *wire.DatabaseStatus) (list wire.Unused) {
	members := database.Servers[:min(len(database.Servers), mostMembers)]
	for i := range w.pools {
		pool := &w.pools[i]
		if !slices.ContainsFunc(members, func(m wire.DatabaseServer) bool { return w.entry(pool, m.Address) != nil }) {
			continue // the pool belongs to another database
		}

		byOwnAddress := slices.ContainsFunc(members, func(m wire.DatabaseServer) bool {
			return entryAt(pool, m.Address) != nil
		})
		for j := range members {
			m := &members[j]
			var reason, advice string
			if s := w.entry(pool, m.Address); s != nil {
				reason, advice = w.obstacle(pool, s, m.Role == wire.RoleReplica)
			} else if byOwnAddress || w.machineOf(m.Address) != nil { // otherwise it may be there, at an address that we can't match
				reason = fmt.Sprintf("it is not a real server of %s", poolName(pool))
				advice = "add it there"
			}

			if reason != "" && list.Check(m.Name) == nil {
				list = append(list, wire.UnusedServer{
					Server:   m.Name,
					Director: w.director,
					Reason:   reason,
					Advice:   advice,
				})
			}
		}
	}

	return list
}

// obstacle returns why a real server would get no writes as the primary, and what to do about it. Both are empty if
// nothing is in the way. It ignores the effective weight, which is 0 for every replica.
func (w *writers) obstacle(pool *status.VirtualStatus, s *status.ServerStatus, replica bool) (reason, advice string) {
	var override status.Override
	if s.Override != nil {
		override = *s.Override
	}

	failing := slices.ContainsFunc(s.Checks, func(c status.CheckStatus) bool { return c.HasRun && !c.Up })
	switch name := poolName(pool); {
	case override.Disabled:
		return fmt.Sprintf("it is disabled in %s", name), "enable it"
	case s.Leaving || w.isLeaving(s.Address.Addr()):
		return "its agent asks to drain it", "end the drain"
	case *cmp.Or(override.Weight, &s.Configured) == 0:
		return fmt.Sprintf("it has weight 0 in %s", name), "give it a weight"
	case replica && failing && !s.Alive && !s.Standby && !pool.Suspended:
		return fmt.Sprintf("it fails a check of %s", name), "see drover status"
	}

	return "", ""
}

func poolName(pool *status.VirtualStatus) string {
	if len(pool.Service) == 1 {
		return strings.TrimPrefix(pool.Service[0], "tcp/")
	}
	return pool.Name
}

// entry returns the real server of a pool that stands for the database server at the given address,
// or nil. The pool may list the machine under another address than the agent's mariadb block does.
// So if no address matches, entry tries all addresses of that machine, as the agents' reports
// identify it.
func (w *writers) entry(pool *status.VirtualStatus, member netip.Addr) *status.ServerStatus {
	if s := entryAt(pool, member); s != nil {
		return s
	}

	if m := w.machineOf(member); m != nil {
		return entryAt(pool, m.Addresses...)
	}

	return nil
}

func entryAt(pool *status.VirtualStatus, addresses ...netip.Addr) *status.ServerStatus {
	for i := range pool.Servers {
		if slices.Contains(addresses, pool.Servers[i].Address.Addr()) {
			return &pool.Servers[i]
		}
	}
	return nil
}

func (w *writers) machineOf(member netip.Addr) *machine {
	for _, m := range w.machines {
		if member.IsValid() && m.report.Orders != nil && m.report.Orders.Member == member {
			return m
		}
	}
	return nil
}

func (w *writers) isLeaving(address netip.Addr) bool {
	return slices.ContainsFunc(w.machines, func(m *machine) bool {
		return !m.LeavingSince.IsZero() && slices.Contains(m.Addresses, address)
	})
}
