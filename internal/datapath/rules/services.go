package rules

import (
	"errors"
	"slices"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A Service is a virtual service in the data path, whether the director or ipvsadm created it.
type Service struct {
	ServiceSpec
	Load
	Servers []Server `json:"servers"`
}

// A Server is a real server of a service.
type Server struct {
	Server string `json:"server"` // RIP:PORT
	ServerSettings
	Draining bool `json:"draining"`
	Load
}

// Load holds the connection counts and the traffic of a service or a server.
type Load struct {
	Active   uint32  `json:"active"`   // established connections
	Inactive uint32  `json:"inactive"` // connections in other states
	Total    Traffic `json:"total"`    // since the counters were last zeroed
	Rate     Traffic `json:"rate"`     // per second
}

// Traffic counts connections, packets and bytes. The director sees outgoing packets only with NAT.
type Traffic struct {
	Connections uint64 `json:"connections"`
	PacketsIn   uint64 `json:"packets_in"`
	PacketsOut  uint64 `json:"packets_out"`
	BytesIn     uint64 `json:"bytes_in"`
	BytesOut    uint64 `json:"bytes_out"`
}

// A ServiceFilter narrows a list to one service.
type ServiceFilter struct {
	Service string `json:"service,omitempty" jsonschema:"example=tcp/192.0.2.100:80"` // default: all
}

// Services lists services in the order in which they were added. Without a data path there are none.
func Services(f ServiceFilter) ([]Service, error) {
	if f.Service != "" {
		k, err := ParseService(f.Service)
		if err != nil {
			return nil, err
		}

		s, err := read(func(t active.Table) (lvs.ServiceState, error) { return t.Service(k) })
		if err != nil {
			return nil, serviceError(k, err)
		}

		return []Service{serviceOf(&s)}, nil
	}

	states, err := read(active.Table.Services)
	if errors.Is(err, datapath.ErrNotLoaded) {
		err = nil
	}

	all := make([]Service, len(states))
	for i := range states {
		all[i] = serviceOf(&states[i])
	}

	return all, err
}

func serviceOf(state *lvs.ServiceState) Service {
	s := Service{serviceSpec(&state.Service), loadOf(state.Stats, 0, 0), make([]Server, len(state.Destinations))}
	slices.SortFunc(state.Destinations, func(a, b lvs.Destination) int { return a.Addr.Compare(b.Addr) })

	for i, d := range state.Destinations {
		s.Servers[i] = Server{d.Addr.String(), serverSettings(&d), d.Drain, loadOf(d.Stats, d.ActiveConns, d.InactConns)}
		s.Active += d.ActiveConns
		s.Inactive += d.InactConns
	}

	return s
}

func loadOf(s lvs.Stats, active, inactive uint32) Load {
	return Load{
		Active:   active,
		Inactive: inactive,
		Total:    Traffic{s.Conns, s.InPkts, s.OutPkts, s.InBytes, s.OutBytes},
		Rate:     Traffic{s.Rate.CPS, s.Rate.InPPS, s.Rate.OutPPS, s.Rate.InBPS, s.Rate.OutBPS},
	}
}

// serviceError converts an error of package lvs about service k or its servers to a *control.Error. It returns other
// errors unchanged.
func serviceError(k lvs.ServiceKey, err error) error {
	_, unsupported := errors.AsType[*lvs.UnsupportedError](err)
	switch {
	case errors.Is(err, lvs.ErrNoService), errors.Is(err, lvs.ErrServiceNotDefined):
		return control.NotFound("service", "no service %s", k.Text())
	case errors.Is(err, lvs.ErrNoDestination):
		return control.NotFound("server", "%s has no such server", k.Text())
	case errors.Is(err, lvs.ErrInvalidDestination):
		return control.Invalid("server", "server: expected a unicast address, of the family of %s unless a tunnel or NAT64 leads to it", k.Text())
	case errors.Is(err, lvs.ErrMemory):
		return refused("service", "%s: the data path has no room for this", k.Text())
	case unsupported, errors.Is(err, lvs.ErrRange):
		return refused("service", "%s: %v", k.Text(), err)
	}

	return err
}
