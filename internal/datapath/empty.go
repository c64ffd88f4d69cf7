package datapath

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// EmptyTable stands in for the table when no data path is loaded, and behaves like ip_vs without services. It accepts
// only changes that change nothing.
type EmptyTable struct{}

// Close does nothing.
func (EmptyTable) Close() error { return nil }

// Begin does nothing.
func (EmptyTable) Begin() error { return nil }

// Commit does nothing.
func (EmptyTable) Commit() error { return nil }

// Writable returns false: the caller must load the data path before adding anything.
func (EmptyTable) Writable() bool { return false }

// Services returns no services.
func (EmptyTable) Services() ([]lvs.ServiceState, error) { return nil, nil }

// Service always fails with lvs.ErrNoService, because the table is empty.
func (EmptyTable) Service(lvs.ServiceKey) (lvs.ServiceState, error) {
	return lvs.ServiceState{}, lvs.ErrNoService
}

// StagedService returns lvs.ErrNoService.
func (EmptyTable) StagedService(lvs.ServiceKey) (lvs.Service, error) {
	return lvs.Service{}, lvs.ErrNoService
}

// AddService returns ErrNotLoaded: the caller must load the data path first.
func (EmptyTable) AddService(lvs.Service) error { return ErrNotLoaded }

// EditService always fails with lvs.ErrNoService, because the table is empty.
func (EmptyTable) EditService(lvs.Service) error { return lvs.ErrNoService }

// DeleteService always fails with lvs.ErrNoService, because the table is empty.
func (EmptyTable) DeleteService(lvs.ServiceKey) error { return lvs.ErrNoService }

// Flush does nothing.
func (EmptyTable) Flush() error { return nil }

// Zero returns lvs.ErrNoService if a service is named, and does nothing otherwise.
func (EmptyTable) Zero(k *lvs.ServiceKey) error {
	if k != nil {
		return lvs.ErrNoService
	}
	return nil
}

// AddDestination always fails with lvs.ErrServiceNotDefined, because the table has no services.
func (EmptyTable) AddDestination(lvs.ServiceKey, lvs.Destination) error {
	return lvs.ErrServiceNotDefined
}

// EditDestination always fails with lvs.ErrServiceNotDefined, because the table has no services.
func (EmptyTable) EditDestination(lvs.ServiceKey, lvs.Destination) error {
	return lvs.ErrServiceNotDefined
}

// DeleteDestination always fails with lvs.ErrServiceNotDefined, because the table has no services.
func (EmptyTable) DeleteDestination(lvs.ServiceKey, netip.AddrPort) error {
	return lvs.ErrServiceNotDefined
}

// Connections returns no connections.
func (EmptyTable) Connections() ([]lvs.Connection, error) { return nil, nil }

// CountLocal returns no counts.
func (EmptyTable) CountLocal() (map[lvs.LocalUse]int, error) { return map[lvs.LocalUse]int{}, nil }

// Size returns the number of buckets that the connection table gets by default.
func (EmptyTable) Size() (int, error) { return int(bucketsFor(DefaultConnections)), nil }

// Timeouts returns the default timeouts.
func (EmptyTable) Timeouts() (lvs.Timeouts, error) { return lvs.DefaultTimeouts, nil }

// ServiceTimeouts always fails with lvs.ErrNoService, because the table is empty.
func (EmptyTable) ServiceTimeouts(lvs.ServiceKey) (lvs.ServiceTimeouts, error) {
	return lvs.ServiceTimeouts{}, lvs.ErrNoService
}

// Tunes returns the data path's tunable settings, each with its default value.
func (EmptyTable) Tunes() []Tune { return DefaultTunes() }

// SetTimeouts returns ErrNotLoaded: there is nowhere to store them yet.
func (EmptyTable) SetTimeouts(lvs.Timeouts) error { return ErrNotLoaded }

// Marks returns no rules.
func (EmptyTable) Marks() ([]lvs.MarkRule, error) { return nil, nil }

// Standby returns no VIPs.
func (EmptyTable) Standby() ([]netip.Addr, error) { return nil, nil }

// AccessRules returns no rules.
func (EmptyTable) AccessRules() ([]lvs.AccessRule, error) { return nil, nil }

// AccessLimit returns the zero value, which means no limit.
func (EmptyTable) AccessLimit() (lvs.AccessLimit, error) { return lvs.AccessLimit{}, nil }
