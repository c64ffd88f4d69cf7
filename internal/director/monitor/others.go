package monitor

import "github.com/drover-lvs/drover/internal/daemon/status"

// include adds another director's events, and its traffic for the services and servers that this director has too.
func (v *View) include(other status.Activity) {
	v.OtherEvents = append(v.OtherEvents, other.Events...)
	if other.Flows == nil {
		return
	}

	v.Includes = append(v.Includes, other.Address)
	for name, flow := range other.Flows {
		if service := v.Services[name]; service != nil {
			v.includeService(service, flow)
		}
	}
}

// includeService adds a peer director's traffic to a service. Rates are summed. For each server's open connections the
// larger count wins, because with connection sync both directors have the same connections.
func (v *View) includeService(service *ServiceTraffic, flow status.Flow) {
	service.addRates(flow)
	v.Total.addRates(flow)

	for name, f := range flow.Servers {
		server := service.Servers[name]
		if server == nil {
			continue
		}

		server.addRates(f)

		active := f.Active - min(f.Active, server.Active)
		inactive := f.Inactive - min(f.Inactive, server.Inactive)
		for _, t := range []*Traffic{server, &service.Traffic, &v.Total} {
			t.Active += active
			t.Inactive += inactive
		}
	}
}

func (t *Traffic) addRates(f status.Flow) {
	t.ConnectionsRate += f.Connections
	t.PacketsInRate += f.PacketsIn
	t.PacketsOutRate += f.PacketsOut
	t.BytesInRate += f.BytesIn
	t.BytesOutRate += f.BytesOut

	for i, rate := range [...]uint64{f.Connections, f.PacketsIn, f.BytesIn, f.BytesOut} {
		t.Elsewhere[i] += rate
	}
}
