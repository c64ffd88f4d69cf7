package pools

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"slices"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/text/english"
)

// recordUpdate records the outcome of a data path update for this pool: which services are in
// effect, and which services and servers the data path refused.
func (p *poolState) recordUpdate(u *update) {
	applied := make([]lvs.ServiceState, 0, len(p.desired))
	p.refused = nil
	for i := range p.desired {
		key := p.desired[i].ServiceKey
		p.refused = append(p.refused, p.leftOut(key, u.refused[key])...)

		if service, ok := u.applied[key]; ok {
			applied = append(applied, service)
			continue
		}

		// The service was refused, so any old version of it stays in the data path.
		old := slices.IndexFunc(p.applied, func(s lvs.ServiceState) bool { return s.ServiceKey == key })
		if old >= 0 {
			applied = append(applied, p.applied[old])
		}
	}

	p.applied = applied
}

// leftOut converts the refusals of one service to status entries.
func (p *poolState) leftOut(key lvs.ServiceKey, refused []refusal) (list []status.LeftOut) {
	for _, r := range refused {
		l := status.LeftOut{VirtualServer: p.vs.Name, Reason: refusalReason(r)}

		noRoomForService := errors.Is(r.err, lvs.ErrMemory) && !r.server.IsValid()
		if noRoomForService && p.vs.Template.Local.Len() > 0 {
			l.Reason = fmt.Sprintf(
				"no room: the data path can have %d different groups of local addresses, and %d services",
				lvs.MaxLocalSets, lvs.MaxServices)
		}

		if len(p.vs.Services) > 1 {
			l.Service = key.Text()
		}

		if r.server.IsValid() {
			l.RealServer = r.server.String()
			for i := range p.vs.RealServers {
				if rs := &p.vs.RealServers[i]; p.address(rs, key) == r.server {
					l.RealServer = rs.Name
				}
			}
		}

		list = append(list, l)
	}

	return list
}

// refusalReason explains a refusal in terms of the configuration.
func refusalReason(r refusal) string {
	isServer := r.server.IsValid()
	switch {
	case errors.Is(r.err, lvs.ErrMemory) && isServer:
		return fmt.Sprintf("no room: a service can have %d real servers, and the whole data path %d",
			lvs.MaxServers, lvs.MaxTotalServers)
	case errors.Is(r.err, lvs.ErrMemory):
		return fmt.Sprintf("no room: the data path can have %d services, and fewer with lvs_sched mh", lvs.MaxServices)
	case errors.Is(r.err, lvs.ErrInvalidDestination):
		return "expected the address of a single host, of the same family as the service"
	case errors.Is(r.err, lvs.ErrNoScheduler):
		return "the data path lacks its scheduler: " +
			"on ip_vs, install the kernel's module ip_vs_SCHEDULER, or choose another lvs_sched"
	case errors.Is(r.err, lvs.ErrDestinationExists):
		return "the service already has a server with this address"
	}

	return r.err.Error()
}

// invalidEntries returns the services and servers that were already left out when the configuration was parsed.
func (d *Director) invalidEntries() (list []status.LeftOut) {
	for _, l := range d.config.LeftOut {
		list = append(list, status.LeftOut{
			VirtualServer: l.VirtualServer,
			RealServer:    l.RealServer,
			Where:         fmt.Sprintf("%s:%d", l.At.File, l.At.Line),
			Reason:        l.Reason,
		})
	}

	return list
}

// leftOut returns the services and servers that the data path has refused, in all pools.
func (d *Director) leftOut() (list []status.LeftOut) {
	for _, p := range d.pools {
		list = append(list, p.refused...)
	}
	return list
}

// applySummary returns a sentence that says whether the configuration is applied fully, partly or not at all.
func (d *Director) applySummary() string {
	n := len(d.invalidEntries()) + len(d.leftOut())
	switch {
	case d.dataPathErr != nil:
		return "The configuration was read but is not in force: the data path can't be changed"
	case n > 0:
		return "The configuration is in force, except for " + english.Count(n, "item") + " left out"
	}

	return "The configuration is in force"
}

// maxRefusalEvents is how many refusals of one update get an event each. The rest share one log line.
const maxRefusalEvents = 10

// reportRefused emits an event for each service or real server that the data path has newly refused to add or edit, and
// schedules a retry. The argument lists the earlier refusals. It also emits an event when no refusal is left.
func (d *Director) reportRefused(previous []status.LeftOut) {
	current := d.leftOut()
	if len(current) == 0 {
		if len(previous) > 0 {
			d.emit(slog.LevelInfo, status.Event{
				Kind:    status.KindDataPath,
				State:   "COMPLETE",
				Message: "The whole configuration is in force again",
			})
		}

		return
	}

	known := map[status.LeftOut]bool{}
	for _, l := range previous {
		known[l] = true
	}

	fresh := slices.DeleteFunc(slices.Clone(current), func(l status.LeftOut) bool { return known[l] })

	// Back off while the same entries are refused.
	d.retryDelay = min(2*d.retryDelay, maxRetryDelay)
	if len(fresh) > 0 || d.retryDelay == 0 {
		d.retryDelay = minRetryDelay
	}
	d.retryAt = d.options.Now().Add(d.retryDelay)

	for i, l := range fresh {
		if i == maxRefusalEvents {
			d.host.Log.Error("more entries are left out: drover status shows all", "more", len(fresh)-maxRefusalEvents)
			break
		}

		d.emit(slog.LevelError, status.Event{
			Kind:          status.KindDataPath,
			State:         "REFUSED",
			VirtualServer: l.VirtualServer,
			RealServer:    l.RealServer,
			Reason:        l.Reason,
			Message: fmt.Sprintf("%s is left out; the rest is in force",
				cmp.Or(l.RealServer, l.Service, l.VirtualServer)),
		})
	}
}
