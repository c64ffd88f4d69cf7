package kubernetes

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/discovery"
)

// An endpointSlice has the fields of discovery.k8s.io/v1 that we read.
type endpointSlice struct {
	Metadata    struct{ Name string }
	AddressType string
	Ports       []struct {
		Name string
		Port uint16
	}
	Endpoints []struct {
		Addresses  []string // only the first has a meaning
		Conditions conditions
		TargetRef  struct{ Name string }
	}
}

type conditions struct {
	Ready, Serving *bool // absent means true
	Terminating    bool
}

// A state says how fit an endpoint is for new connections. Higher is better.
type state int

const (
	unready state = iota
	terminating
	ready
)

func (c conditions) state() state {
	switch {
	case c.Terminating && (c.Serving == nil || *c.Serving):
		return terminating
	case !c.Terminating && (c.Ready == nil || *c.Ready):
		return ready
	}

	return unready
}

type endpoint struct {
	address netip.AddrPort
	pod     string
	state   state
}

// endpoints is what one slice contributes.
type endpoints struct {
	list     []endpoint
	skipped  []string
	unwanted bool // it is of the other family
	bytes    int  // of its JSON
}

// A service is the slices of one Service.
type service struct {
	name   string // NAMESPACE/NAME
	port   string // the name of the port; empty means the only one
	slices map[string]endpoints
	// otherFamily is the address type whose slices count only if there are no others: then their
	// refusal explains the empty pool.
	otherFamily string

	records, bytes int // of all slices
}

// put adds or replaces a slice. It fails if the service grows beyond the limits of a list.
func (s *service) put(object []byte) error {
	var slice endpointSlice
	found := endpoints{bytes: len(object)}
	skip := func(err error) {
		line := ""
		if len(found.skipped) < discovery.MaxSkipped { // each line repeats the slice's name
			line = fmt.Sprintf("slice %.64q: %v", slice.Metadata.Name, err)
		}
		found.skipped = append(found.skipped, line)
	}

	if err := json.Unmarshal(object, &slice); err != nil {
		skip(errors.New("expected an EndpointSlice"))
		slice.Endpoints = nil
	}

	port, err := slice.port(s.port)
	if err != nil && len(slice.Endpoints) > 0 { // the slice of a Service without pods has no ports
		skip(err)
		slice.Endpoints = nil
	}

	for _, e := range slice.Endpoints {
		text := append(e.Addresses, "")[0]
		if address, err := netip.ParseAddr(text); err != nil {
			skip(fmt.Errorf("expected an IP address, not %.64q", text))
		} else {
			found.list = append(found.list, endpoint{netip.AddrPortFrom(address, port), e.TargetRef.Name, e.Conditions.state()})
		}
	}

	found.unwanted = s.otherFamily != "" && slice.AddressType == s.otherFamily
	s.count(s.slices[slice.Metadata.Name], -1)
	s.count(found, 1)

	s.slices[slice.Metadata.Name] = found
	if s.records+len(s.slices) > discovery.MaxRecords || s.bytes > discovery.MaxBytes {
		return discovery.ErrTooMany
	}

	return nil
}

func (s *service) count(e endpoints, sign int) {
	s.records += sign * (len(e.list) + len(e.skipped))
	s.bytes += sign * e.bytes
}

func (s *service) delete(object []byte) {
	var slice endpointSlice
	_ = json.Unmarshal(object, &slice) // only the name matters, which put has read the same way
	s.count(s.slices[slice.Metadata.Name], -1)
	delete(s.slices, slice.Metadata.Name)
}

// port returns the number that a port has in this slice, or 0 if the Service has no ports.
func (e *endpointSlice) port(name string) (uint16, error) {
	var names []string
	for _, p := range e.Ports {
		if p.Name == name || name == "" && len(e.Ports) == 1 {
			return p.Port, nil
		}
		names = append(names, fmt.Sprintf("%.32q", p.Name))
	}

	if name == "" && len(e.Ports) == 0 {
		return 0, nil
	}

	return 0, fmt.Errorf("expected the name of one of its ports in the kubernetes block; it has %s",
		cmp.Or(strings.Join(names, ", "), "none"))
}

// listing returns the endpoints of all slices. The ready ones get new connections, or the terminating ones if none is
// ready. The others have weight 0, so their connections go on.
func (s *service) listing() (l discovery.Listing) {
	best := map[netip.AddrPort]endpoint{}
	serves := terminating

	names := slices.Sorted(maps.Keys(s.slices))
	unwanted := func(name string) bool { return s.slices[name].unwanted }
	if wanted := slices.DeleteFunc(slices.Clone(names), unwanted); len(wanted) > 0 {
		names = wanted
	}

	for _, name := range names {
		l.Skipped = append(l.Skipped, s.slices[name].skipped...)

		for _, e := range s.slices[name].list {
			if twin, ok := best[e.address]; !ok || e.state > twin.state { // an endpoint is in two slices while it moves
				best[e.address] = e
			}
			serves = max(serves, e.state)
		}
	}

	for _, e := range best {
		l.Servers = append(l.Servers, discovery.Server{
			Address:   e.address.Addr(),
			Port:      e.address.Port(),
			By:        e.pod,
			HasWeight: e.state < serves,
		})
	}

	if len(s.slices) == 0 {
		l.Err = fmt.Errorf("the Service %s has no EndpointSlice, or does not exist", s.name)
	}

	return l
}
