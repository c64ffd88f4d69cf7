package doctor

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/datapath/active"
	"github.com/drover-lvs/drover/internal/lvs"
)

// DataPath is the Source for Drover's data path in the caller's network namespace. It needs no director. Its methods
// return datapath.ErrNotLoaded if there is no data path.
type DataPath struct{}

// Read returns the services, the mark rules and the standby VIPs.
func (*DataPath) Read(ctx context.Context) (*Director, error) {
	if active.Current().Kind == active.IPVS {
		return IPVS{}.Read(ctx)
	}

	d := &Director{Access: accessRules, Incidents: readIncidents, Samples: readSamples}
	err := datapath.With(false, func(t *datapath.Table) (err error) {
		if d.Services, err = t.Services(); err != nil {
			return err
		}

		if d.Marks, err = t.Marks(); err != nil {
			return fmt.Errorf("list mark rules: %w", err)
		}

		d.SharedPorts = slices.ContainsFunc(d.Services, hasFullNAT) && t.SharesPorts()
		if d.IncidentCount, err = t.IncidentCount(); err != nil {
			return fmt.Errorf("read the flight recorder: %w", err)
		}

		d.Standby, err = t.Standby()
		return err
	})
	if err != nil {
		return nil, err
	}

	if slices.ContainsFunc(d.Services, hasFullNAT) {
		plan, _ := datapath.LocalPorts() // a range that can't be read has failed the commit
		d.LocalPorts = plan.Count
	}

	return d, nil
}

// Connections yields the connections. Because each service can have its own timeouts, it makes Expires count down
// from the default ones.
func (*DataPath) Connections(yield func(lvs.Connection) bool) error {
	if active.Current().Kind == active.IPVS {
		return IPVS{}.Connections(yield)
	}

	return datapath.With(false, func(t *datapath.Table) error {
		return t.EachIdle(func(c lvs.Connection, idle time.Duration) bool {
			c.Expires = timeoutOf(c.State, lvs.Timeouts{}) - idle
			return yield(c)
		})
	})
}

func accessRules() (rules []lvs.AccessRule, err error) {
	err = datapath.With(false, func(t *datapath.Table) (err error) {
		rules, err = t.AccessRules()
		return err
	})
	return rules, err
}

func readIncidents() (found []Incident, err error) {
	err = datapath.With(false, func(t *datapath.Table) error {
		events, _, err := t.Incidents()
		for _, e := range events {
			i := Incident{
				At:       e.At,
				Counter:  e.Outcome.Name,
				Help:     e.Outcome.Help,
				Protocol: e.Protocol,
				From:     e.From,
				To:       e.To,
				Closes:   e.Closes,
			}

			if e.Reply {
				i.Server = e.Server
			}

			found = append(found, i)
		}

		return err
	})

	return found, err
}

func readSamples() (found []lvs.Sample, err error) {
	err = datapath.With(false, func(t *datapath.Table) error {
		found, err = t.Samples()
		return err
	})
	return found, err
}

func hasFullNAT(s lvs.ServiceState) bool { //nolint:gocritic // for ContainsFunc
	return slices.ContainsFunc(s.Destinations, func(d lvs.Destination) bool { return d.Forwarding == lvs.FullNAT })
}
