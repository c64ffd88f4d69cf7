package doctor

import (
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// checkWeights reports what the pools don't know of the data path: servers that were drained there, and services that
// have no server left. Only a Watch runs it, because the pools and the data path differ briefly during each change.
func checkWeights(f *Facts) (problems []status.Problem) {
	pools := map[string]*status.VirtualStatus{}
	for i := range f.Pools {
		for _, key := range f.Pools[i].Service {
			pools[key] = &f.Pools[i]
		}
	}

	for i := range f.Services {
		s := &f.Services[i]
		key := s.Text()

		pool := pools[key]
		name := key
		expected := true
		if pool != nil { // the verdict reports a pool that knows it has no server
			name = pool.Name
			expected = slices.ContainsFunc(pool.Servers, func(rs status.ServerStatus) bool { return rs.Weight > 0 })
		}

		if expected && !slices.ContainsFunc(s.Destinations, func(d lvs.Destination) bool { return d.Weight > 0 }) {
			problems = append(problems, f.describe(problem.NoServer, status.Values{
				"service": name,
				"count":   strconv.Itoa(len(s.Destinations)),
			}))
		}

		for _, d := range s.Destinations {
			if !d.Drain || d.Weight > 0 {
				continue
			}

			values := status.Values{
				"service": name,
				"key":     key,
				"server":  d.Addr.String(),
				"address": d.Addr.Addr().String(),
			}

			if rs := configured(pool, d); rs != nil {
				disabled := rs.Override != nil && rs.Override.Disabled
				if rs.Weight == 0 || rs.Leaving || disabled {
					continue
				}
				values["name"] = rs.Name
			}

			problems = append(problems, f.describe(problem.ServerDrained, values))
		}
	}

	return problems
}

// configured returns the pool's status of a server in the data path, or nil if either was added by hand.
func configured(pool *status.VirtualStatus, d lvs.Destination) *status.ServerStatus {
	if pool == nil {
		return nil
	}

	for i := range pool.Servers {
		rs := &pool.Servers[i]
		if rs.Address == d.Addr || !d.Forwarding.Translates() && rs.Address.Addr() == d.Addr.Addr() {
			return rs
		}
	}

	return nil
}
