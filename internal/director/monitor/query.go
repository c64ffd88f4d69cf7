package monitor

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// mostPoints is the maximum size of a history response: the number of series times the number of steps.
const mostPoints = 100_000

// A HistoryQuery selects the services, real servers and machines whose last hour is returned. If it
// names none, it asks for the total traffic of all services.
type HistoryQuery struct {
	Services []string       `json:"service,omitempty" jsonschema:"example=tcp/192.0.2.1:80"`
	Server   netip.AddrPort `json:"server,omitzero" jsonschema:"example=198.51.100.11:80"` // this server of each service, in its place
	Servers  bool           `json:"servers,omitempty"`                                     // each service, and all its servers too
	Machines []string       `json:"machine,omitempty" jsonschema:"example=rs1"`
	Steps    *int           `json:"steps,omitempty" jsonschema:"minimum=1,maximum=360"` // only the last ones; default: 360
}

// LastHour is the last hour's history, with a series for each service, server or machine that was
// asked for. The series of an unknown one is empty.
type LastHour struct {
	Step   int      `json:"step_seconds"`
	Series []Series `json:"series"`
}

// A Series is the recent history of one service, real server or machine, or of the total of all services.
type Series struct {
	Subject
	// Times has the end of each step, in Unix seconds. Steps without figures are missing.
	Times []int64 `json:"times"`
	// Values has a number for each time, exact to three digits. Traffic has active, connections_per_second,
	// packets_in_per_second, bytes_in_per_second and bytes_out_per_second. A machine has cpu, memory and the last two.
	Values map[string][]float32 `json:"values"`
}

// subjects validates the query, and returns the services, real servers and machines whose history
// it asks for. If it names none, the result is one empty Subject, which stands for the total.
func (q *HistoryQuery) subjects() (all []Subject, err error) {
	switch {
	case q.Steps != nil && (*q.Steps < 1 || *q.Steps > steps):
		return nil, control.Invalid("steps", "steps %d: expected 1 to %d", *q.Steps, steps)
	case q.Server.IsValid() && q.Servers:
		return nil, control.Invalid("servers", "server and servers: expected only one of them")
	case (q.Server.IsValid() || q.Servers) && len(q.Services) == 0:
		return nil, control.Invalid("service", "expected the service that the server belongs to")
	case len(q.Services)+len(q.Machines) == 0:
		return []Subject{{}}, nil
	case slices.Contains(q.Machines, ""):
		return nil, control.Invalid("machine", "machine: expected a name")
	}

	for _, name := range q.Services {
		key, err := lvs.ParseServiceKey(name)
		if err != nil {
			return nil, control.Invalid("service", "%v", err)
		}

		s := Subject{Service: key.Text()}
		if q.Server.IsValid() {
			s.Server = q.Server.String()
		}

		all = append(all, s)
	}

	for _, name := range q.Machines {
		all = append(all, Subject{Machine: name})
	}

	return all, nil
}

func (h *history) query(_ context.Context, q HistoryQuery) (*LastHour, error) {
	subjects, err := q.subjects()
	if err != nil {
		return nil, err
	}

	length := *cmp.Or(q.Steps, new(steps))

	h.mu.Lock()
	defer h.mu.Unlock()

	if q.Servers {
		subjects = append(subjects, h.serversOf(subjects)...)
	}
	if len(subjects)*length > mostPoints {
		return nil, control.Invalid("steps", "%d series of %d steps: expected at most %d points; ask for fewer",
			len(subjects), length, mostPoints)
	}
	if !slices.ContainsFunc(subjects, func(s Subject) bool { return s == Subject{} || h.rings[s] != nil }) {
		return nil, h.unknown(subjects[0])
	}

	answer := &LastHour{Step: int(step.Seconds())}
	for _, s := range subjects {
		answer.Series = append(answer.Series, h.series(s, length))
	}

	return answer, nil
}

// serversOf returns the servers that the services have had in the last hour.
func (h *history) serversOf(services []Subject) (servers []Subject) {
	wanted := map[string]bool{}
	for _, s := range services {
		wanted[s.Service] = true
	}

	for s := range h.rings {
		if s.Server != "" && wanted[s.Service] {
			servers = append(servers, s)
		}
	}

	slices.SortFunc(servers, func(a, b Subject) int {
		return cmp.Or(cmp.Compare(a.Service, b.Service), cmp.Compare(a.Server, b.Server))
	})
	return servers
}

func (h *history) unknown(s Subject) error {
	field := "service"
	name := s.Service
	if s.Machine != "" {
		field = "machine"
		name = s.Machine
	} else if h.rings[Subject{Service: s.Service}] != nil {
		field = "server"
		name = s.Server
	}

	if h.full {
		return control.NotFound(field, "%s %q has no history: there is room for %d services, servers and machines, and it is used up",
			field, name, mostRings)
	}

	return control.NotFound(field, "%s %q has no history: check the name, or wait 10 s if it is new", field, name)
}

func (h *history) series(s Subject, length int) Series {
	out := Series{Subject: s, Times: []int64{}, Values: map[string][]float32{}}
	columns := trafficColumns
	if s.Machine != "" {
		columns = machineColumns
	}

	for _, name := range columns {
		out.Values[name] = []float32{}
	}

	r := h.rings[s]
	began := h.at.Add(-h.at.Sub(h.began)) // by the wall clock as it was set at the last step
	for n := max(0, h.last-length+1); r != nil && n <= r.seen; n++ {
		if !r.filled[n%steps] {
			continue
		}

		out.Times = append(out.Times, began.Add(time.Duration(n)*step).Unix())
		for i, name := range columns {
			out.Values[name] = append(out.Values[name], r.points[n%steps][i].value())
		}
	}

	return out
}
