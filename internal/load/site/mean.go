package site

import (
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// means has the running mean of each machine's reports, in the order in which the machines first appeared.
type means []mean

type mean struct {
	Machine
	reports int
}

func (all *means) add(machines ...Machine) {
	for _, m := range machines {
		i := slices.IndexFunc(*all, func(known mean) bool { return known.is(m) })
		if i < 0 {
			i = len(*all)
			*all = append(*all, mean{Machine: Machine{Name: m.Name, Role: m.Role}})
		}

		known := &(*all)[i]
		if m.Usage == nil {
			known.Missing = m.Missing
		} else {
			known.reports++
			known.Usage = blend(known.Usage, m.Usage, 1/float64(known.reports))
		}
	}
}

// is reports whether both are the same machine. A director may have the name of a real server.
func (m *Machine) is(other Machine) bool { return m.Name == other.Name && m.Role == other.Role }

// machines returns the means. idle has the machines as they were before the first test.
func (all means) machines(idle []Machine) []Machine {
	list := []Machine{}
	for _, m := range all {
		if m.Usage != nil {
			m.Saturated = shortage(m.Usage)
		}

		m.BusyBefore = slices.ContainsFunc(idle, func(before Machine) bool {
			if !m.is(before) || before.Usage == nil || m.Saturated == nil {
				return false
			}
			short := shortage(before.Usage)
			return short != nil && short.Resource == m.Saturated.Resource
		})

		list = append(list, m.Machine)
	}

	return list
}

// blend moves a mean towards the next report, which has the given weight.
func blend(old, next *status.Usage, weight float64) *status.Usage {
	if old == nil {
		return next
	}

	mix := func(a, b float64) float64 { return a + (b-a)*weight }
	mixCounts := func(a, b uint64) uint64 { return uint64(mix(float64(a), float64(b))) }
	u := *next
	u.CPU = mix(old.CPU, u.CPU)
	u.Steal = mix(old.Steal, u.Steal)
	u.SoftIRQ = mix(old.SoftIRQ, u.SoftIRQ)
	u.Link = mix(old.Link, u.Link)
	u.MemoryUsed = mixCounts(old.MemoryUsed, u.MemoryUsed)
	u.Received = mixCounts(old.Received, u.Received)
	u.Sent = mixCounts(old.Sent, u.Sent)

	was, is := old.Pressure, u.Pressure
	u.Pressure = status.Pressure{CPU: mix(was.CPU, is.CPU), Memory: mix(was.Memory, is.Memory), IO: mix(was.IO, is.IO)}

	if old.Limit != nil && u.Limit != nil {
		limit := *u.Limit
		limit.Used = mix(old.Limit.Used, limit.Used)
		limit.Throttled = mix(old.Limit.Throttled, limit.Throttled)
		u.Limit = &limit
	}

	return &u
}
