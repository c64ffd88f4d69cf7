package consul

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"

	"github.com/drover-lvs/drover/internal/discovery"
)

// An instance is an element of the answer of /v1/health/service.
type instance struct {
	Node    struct{ Node, Address string }
	Service struct {
		ID, Address string
		Port        int
		Ports       []namedPort // from Consul 1.22 on, instead of Port
		Tags        []string
		Weights     *weights // nil before Consul 1.2.3
	}
	Checks []struct{ Status string } // of the node and of the service
}

type namedPort struct {
	Port    int
	Default bool
}

type weights struct{ Passing, Warning int64 }

// listing returns the servers in an answer.
func (r *Registry) listing(body []byte) (l discovery.Listing, _ error) {
	decoder := json.NewDecoder(bytes.NewReader(body))
	if token, _ := decoder.Token(); token != json.Delim('[') {
		return l, errors.New("expected a list in JSON")
	}

	instances := 0
	for ; decoder.More(); instances++ {
		var i instance
		err := decoder.Decode(&i)
		if wrong, ok := errors.AsType[*json.UnmarshalTypeError](err); ok {
			l.Skipped = append(l.Skipped, fmt.Sprintf("%s: unexpected %s in %s",
				i.name(), wrong.Value, cmp.Or(wrong.Field, "the list")))
		} else if err != nil && len(bytes.TrimSpace(body[decoder.InputOffset():])) == 0 {
			break // since Go 1.27, More is true at the end of a list that was cut off
		} else if err != nil {
			return l, err
		} else if !i.hasAll(r.source.Tags) {
			continue
		} else if s, err := i.server(); err != nil {
			l.Skipped = append(l.Skipped, fmt.Sprintf("%s: %v", i.name(), err))
		} else {
			l.Servers = append(l.Servers, s)
		}
	}

	if _, err := decoder.Token(); err != nil {
		return l, errors.New("the list has no end")
	}

	if instances == 0 { // Consul's answer is the same in both cases
		l.Err = fmt.Errorf("the service %s has no instance in Consul, or the token may not read it and its nodes",
			r.source.Service)
	} else if len(l.Servers)+len(l.Skipped) == 0 {
		l.Err = fmt.Errorf("no instance of %s has the tags %s", r.source.Service, strings.Join(r.source.Tags, ", "))
	}

	return l, nil
}

func (i *instance) name() string {
	return fmt.Sprintf("instance %.64q on %.64q", i.Service.ID, i.Node.Node)
}

func (i *instance) hasAll(tags []string) bool {
	return !slices.ContainsFunc(tags, func(tag string) bool { return !slices.Contains(i.Service.Tags, tag) })
}

func (i *instance) server() (s discovery.Server, err error) {
	address := cmp.Or(i.Service.Address, i.Node.Address)
	if s.Address, err = netip.ParseAddr(address); err != nil {
		return s, fmt.Errorf("expected an IP address, not %.64q", address)
	}

	for _, p := range i.Service.Ports {
		if p.Default {
			i.Service.Port = cmp.Or(i.Service.Port, p.Port)
		}
	}

	if i.Service.Port < 0 || i.Service.Port > math.MaxUint16 {
		return s, fmt.Errorf("expected a port up to 65535, not %d", i.Service.Port)
	}

	weight := i.weight()
	if weight < 0 || weight > math.MaxUint16 {
		return s, fmt.Errorf("expected a weight up to 65535, not %d", weight)
	}

	s.Port = uint16(i.Service.Port)
	s.Weight = int32(weight)
	s.HasWeight = true
	s.By = i.Node.Node

	return s, nil
}

// weight returns the weight for the worst of the checks. Maintenance shows as a critical check.
func (i *instance) weight() int64 {
	w := cmp.Or(i.Service.Weights, &weights{1, 1})
	weight := w.Passing
	for _, check := range i.Checks {
		switch check.Status {
		case "passing":
		case "warning":
			weight = w.Warning
		default:
			return 0
		}
	}

	return weight
}
