package monitor

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A View is a director's status and traffic, as GET /v1/stream sends it: whole at first, and then as patches.
type View struct {
	Status *status.Snapshot `json:"status"`
	Total  Traffic          `json:"total"`
	// Services has all services of the data path, by names such as "tcp/192.0.2.1:80".
	Services     map[string]*ServiceTraffic `json:"services"`
	TrafficError string                     `json:"traffic_error,omitempty"` // why the data path can't be read
	// Includes names the other directors whose traffic is part of the rates and open connections. Counters are this director's.
	Includes []netip.Addr `json:"includes,omitempty"`
	// OtherEvents has the last 200 events of each other director, without single checks and weights.
	OtherEvents []status.Event `json:"other_events,omitempty"`
}

// ServiceTraffic is the traffic of a service and its servers.
type ServiceTraffic struct {
	Traffic
	// Servers has those that are in the data path, by address and port as ipvsadm lists them.
	Servers map[string]*Traffic `json:"servers"`
}

// Traffic has the figures of "ipvsadm -L", with those of --stats and --rate. "In" is from the clients.
type Traffic struct {
	Weight   int32  `json:"weight,omitempty"` // of a server
	Active   uint64 `json:"active"`           // connections
	Inactive uint64 `json:"inactive"`         // connections

	Connections uint64 `json:"connections"`
	PacketsIn   uint64 `json:"packets_in"`
	PacketsOut  uint64 `json:"packets_out"`
	BytesIn     uint64 `json:"bytes_in"`
	BytesOut    uint64 `json:"bytes_out"`

	ConnectionsRate uint64 `json:"connections_per_second"`
	PacketsInRate   uint64 `json:"packets_in_per_second"`
	PacketsOutRate  uint64 `json:"packets_out_per_second"`
	BytesInRate     uint64 `json:"bytes_in_per_second"`
	BytesOutRate    uint64 `json:"bytes_out_per_second"`

	Elsewhere [4]uint64 `json:"-"` // the other directors' share of the rates, in the order of a ring's counters
}

func (t *Traffic) addStats(s *lvs.Stats) {
	t.Connections += s.Conns
	t.PacketsIn += s.InPkts
	t.PacketsOut += s.OutPkts
	t.BytesIn += s.InBytes
	t.BytesOut += s.OutBytes
	t.ConnectionsRate += s.Rate.CPS
	t.PacketsInRate += s.Rate.InPPS
	t.PacketsOutRate += s.Rate.OutPPS
	t.BytesInRate += s.Rate.InBPS
	t.BytesOutRate += s.Rate.OutBPS
}

// viewOf builds the traffic figures of a View from the data path's services. If reading the
// services has failed (err), the View holds only that error. View.Status stays nil.
func viewOf(services []lvs.ServiceState, err error) *View {
	v := &View{Services: make(map[string]*ServiceTraffic, len(services))}
	if err != nil {
		v.TrafficError = err.Error()
		return v
	}

	for i := range services {
		s := &services[i]
		service := &ServiceTraffic{Servers: make(map[string]*Traffic, len(s.Destinations))}
		service.addStats(&s.Stats)
		v.Total.addStats(&s.Stats)

		for j := range s.Destinations {
			d := &s.Destinations[j]
			server := &Traffic{Weight: s.Destinations[j].Weight}
			server.addStats(&d.Stats)

			for _, t := range []*Traffic{server, &service.Traffic, &v.Total} {
				t.Active += uint64(d.ActiveConns)
				t.Inactive += uint64(d.InactConns)
			}

			service.Servers[d.Addr.String()] = server
		}

		v.Services[s.Text()] = service
	}

	return v
}
