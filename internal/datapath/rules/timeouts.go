package rules

import (
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/control"
)

// A Timeout says how long an idle connection in one state is kept, by one service or by all.
type Timeout struct {
	Service string `json:"service"` // "all", or a service with its own
	Name    string `json:"name"`
	Seconds int    `json:"seconds"`
}

// Timeouts lists the global timeouts, followed by the per-service ones.
func Timeouts() ([]Timeout, error) { return read(timeoutRows) }

func timeoutRows(t active.Table) ([]Timeout, error) {
	rows := timeoutsOf("all", t.CommonTimeouts())
	services, err := t.Services()
	if err != nil {
		return nil, err
	}

	for _, s := range services {
		own, err := t.ServiceTimeouts(s.ServiceKey)
		if err != nil && !errors.Is(err, lvs.ErrNoService) { // it may have been deleted meanwhile
			return nil, err
		}
		rows = append(rows, timeoutsOf(s.ServiceKey.Text(), own)...)
	}

	return rows, nil
}

func timeoutsOf(service string, t lvs.ServiceTimeouts) (rows []Timeout) {
	for _, n := range timeoutNames {
		if d := *n.of(&t); d != 0 {
			rows = append(rows, Timeout{service, n.name, int(d / time.Second)})
		}
	}
	return rows
}

// NewTimeouts is a request to set some of a service's timeouts. The others stay as they are.
type NewTimeouts struct {
	ServiceName
	Seconds map[string]int `json:"seconds"` // by name: established, finwait, udp, ...
}

// SetTimeouts sets timeouts of a service, and returns all of that service's own timeouts.
func SetTimeouts(n NewTimeouts) ([]Timeout, error) {
	if len(n.Seconds) == 0 {
		return nil, control.Invalid("seconds", `expected at least one timeout, such as {"established": 3600}`)
	}

	return changeTimeouts(n.Service, func(k lvs.ServiceKey, own *lvs.ServiceTimeouts) error {
		for _, name := range slices.Sorted(maps.Keys(n.Seconds)) {
			i := slices.IndexFunc(timeoutNames, func(t timeoutName) bool { return t.name == name && t.appliesTo(k) })
			if i < 0 {
				return control.Invalid("seconds", "%s has no timeout %.40q", k.Text(), name)
			}

			seconds := n.Seconds[name]
			limit := int(datapath.MaxTimeout / time.Second)
			if seconds < 1 || seconds > limit {
				return control.Invalid("seconds."+name, "%s %d: expected 1 to %d seconds", name, seconds, limit)
			}

			*timeoutNames[i].of(own) = time.Duration(seconds) * time.Second
		}

		return nil
	})
}

// A TimeoutChoice selects which of a service's own connection timeouts to unset.
type TimeoutChoice struct {
	ServiceName
	Names []string `json:"name,omitempty"` // default: all
}

// UnsetTimeouts makes a service use the global timeouts again, and returns its remaining own timeouts.
func UnsetTimeouts(c TimeoutChoice) ([]Timeout, error) {
	return changeTimeouts(c.Service, func(_ lvs.ServiceKey, own *lvs.ServiceTimeouts) error {
		return unsetTimeouts(own, c.Names)
	})
}

func changeTimeouts(service string, change func(lvs.ServiceKey, *lvs.ServiceTimeouts) error) ([]Timeout, error) {
	k, err := ParseService(service)
	if err != nil {
		return nil, err
	}

	return locked(func(t active.Table) ([]Timeout, error) {
		own, err := t.ServiceTimeouts(k)
		if err != nil {
			return nil, serviceError(k, err)
		}

		if err := change(k, &own); err != nil {
			return nil, err
		}

		return timeoutsOf(k.Text(), own), serviceError(k, t.SetServiceTimeouts(k, own))
	})
}
