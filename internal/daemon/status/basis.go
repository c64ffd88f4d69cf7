package status

import (
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Lately is how long a client's packet, or a request that has succeeded, counts as recent.
const Lately = 5 * time.Minute

// A Basis is the best sign that a director has lately had that a service works for clients. Health checks give none,
// because they take another way.
type Basis string

// The values of Basis.
const (
	BasisRequest Basis = "request" // a request of client_check has succeeded
	BasisPackets Basis = "packets" // clients have sent packets, which does not prove that they got an answer
	BasisNothing Basis = "nothing" // no client was seen
	BasisStandby Basis = "standby" // the director leaves the VIP to another, and so can't know
)

// Bases has the basis of each service, by its name in the API: "tcp/192.0.2.1:80".
type Bases map[string]Basis

// Of returns the basis of a service. Nothing was seen of a service that the data path lacks.
func (b Bases) Of(service string) Basis {
	if basis, known := b[service]; known {
		return basis
	}

	return BasisNothing
}

// WithRequests returns a copy in which the services whose client_check succeeds have BasisRequest.
func (b Bases) WithRequests(checks []ClientCheck, now time.Time) Bases {
	all := maps.Clone(b)
	for i := range checks {
		service := b.ServiceOf(&checks[i])
		if service != "" && all[service] != BasisStandby && checks[i].Succeeds(now) {
			all[service] = BasisRequest
		}
	}

	return all
}

// ServiceOf returns the service that gets the requests of a check, or "". It may be a service for all ports.
func (b Bases) ServiceOf(c *ClientCheck) string {
	key := lvs.ServiceKey{Protocol: lvs.TCP}
	if c.UDP {
		key.Protocol = lvs.UDP
	}

	for _, port := range []uint16{c.Service.Port(), 0} {
		key.Addr = netip.AddrPortFrom(c.Service.Addr(), port)
		if service := key.Text(); b[service] != "" {
			return service
		}
	}

	return ""
}

// Succeeds reports whether a request has passed lately. One that passed before all current failures began proves
// nothing any more.
func (c *ClientCheck) Succeeds(now time.Time) bool {
	passedDuring := func(f RequestFailure) bool { return c.Passed.After(f.Since) }
	outdated := len(c.Failures) > 0 && !slices.ContainsFunc(c.Failures, passedDuring)

	return now.Sub(c.Passed) < Lately && !outdated
}

// BasisCounts counts the services of the virtual servers by their basis.
type BasisCounts struct {
	Request int `json:"request"` // a request of client_check has succeeded
	Packets int `json:"packets"` // only packets were seen
	Nothing int `json:"nothing"` // no client was seen
	Standby int `json:"standby"` // the director leaves the VIP to another
	// Unchecked counts those of packets and nothing that could have a client_check, and have none.
	Unchecked int `json:"without_client_check"`
}
