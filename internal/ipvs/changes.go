package ipvs

import (
	"net/netip"
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// changeService runs f on a service in a transaction. If the service does not exist, it returns missing instead.
func (t *Table) changeService(k lvs.ServiceKey, missing error, f func(*staged) error) error {
	return t.change(func() error {
		s, err := t.stage(k)
		if err != nil {
			return err
		}
		if s.desired == nil && missing != nil {
			return missing
		}

		return f(s)
	})
}

// StagedService returns a service's settings, with the changes of the open transaction.
func (t *Table) StagedService(k lvs.ServiceKey) (lvs.Service, error) {
	s, err := t.Service(k)
	return s.Service, err
}

// AddService adds a service without servers.
func (t *Table) AddService(to lvs.Service) error {
	return t.changeService(to.ServiceKey, nil, func(s *staged) error {
		if s.desired != nil {
			return lvs.ErrServiceExists
		}

		if err := t.putService(s, to); err != nil {
			return err
		}

		s.desired = &lvs.ServiceState{Service: s.actual.Service}
		return nil
	})
}

// EditService changes a service's scheduler, flags and persistence.
func (t *Table) EditService(to lvs.Service) error {
	return t.changeService(to.ServiceKey, lvs.ErrNoService, func(s *staged) error {
		if err := t.putService(s, to); err != nil {
			return err
		}
		s.desired.Service = s.actual.Service
		return nil
	})
}

// DeleteService deletes a service with its servers.
func (t *Table) DeleteService(k lvs.ServiceKey) error {
	return t.changeService(k, lvs.ErrNoService, func(s *staged) error {
		s.desired = nil
		return nil
	})
}

// Flush deletes every service.
func (t *Table) Flush() error {
	return t.change(func() error {
		all, err := t.Services()
		if err != nil {
			return err
		}

		for i := range all {
			if t.tx.services[all[i].ServiceKey] == nil {
				t.tx.add(all[i].ServiceKey, &all[i])
			}
		}

		for _, s := range t.tx.order {
			s.desired = nil
		}

		return nil
	})
}

// AddDestination adds a real server.
func (t *Table) AddDestination(k lvs.ServiceKey, d lvs.Destination) error {
	return t.changeService(k, lvs.ErrServiceNotDefined, func(s *staged) error {
		if indexOf(s.desired, d.Addr) >= 0 {
			return lvs.ErrDestinationExists
		}

		if err := t.offerServer(s, d); err != nil {
			return err
		}

		s.desired.Destinations = slices.Insert(s.desired.Destinations, 0, d)
		return nil
	})
}

// EditDestination changes a server's forwarding method, weight and thresholds.
func (t *Table) EditDestination(k lvs.ServiceKey, d lvs.Destination) error {
	return t.changeService(k, lvs.ErrServiceNotDefined, func(s *staged) error {
		i := indexOf(s.desired, d.Addr)
		if i < 0 {
			return lvs.ErrNoDestination
		}

		if err := t.offerServer(s, d); err != nil {
			return err
		}

		s.desired.Destinations[i] = d
		return nil
	})
}

// DeleteDestination removes a server from its service.
func (t *Table) DeleteDestination(k lvs.ServiceKey, addr netip.AddrPort) error {
	return t.changeService(k, lvs.ErrServiceNotDefined, func(s *staged) error {
		i := indexOf(s.desired, addr)
		if i < 0 {
			return lvs.ErrNoDestination
		}
		s.desired.Destinations = slices.Delete(s.desired.Destinations, i, i+1)
		return nil
	})
}

// offerServer writes a server to the kernel, except for a weight of 0 that would take it out of service.
func (t *Table) offerServer(s *staged, d lvs.Destination) error {
	if i := indexOf(s.actual, d.Addr); i >= 0 && d.Weight == 0 {
		d.Weight = s.actual.Destinations[i].Weight
	}
	return t.putServer(s, d)
}

func indexOf(s *lvs.ServiceState, addr netip.AddrPort) int {
	if s == nil {
		return -1
	}
	return slices.IndexFunc(s.Destinations, func(d lvs.Destination) bool { return d.Addr == addr })
}
