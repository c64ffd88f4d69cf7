package pools

import (
	"context"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/checker"
)

// Options holds a Director's dependencies.
type Options struct {
	// Open opens the service table for one update. The Director closes it afterwards.
	Open func() (Table, error)
	// Missing returns those of the services that are not in the data path: all of them if it was unloaded. If Missing
	// is nil, the Director does not watch the data path, and needs no Lookup.
	Missing func([]lvs.ServiceKey) []lvs.ServiceKey
	// Lookup returns a service as the data path has it.
	Lookup func(lvs.ServiceKey) (lvs.ServiceState, error)
	// Reset terminates the connections of a real server that has weight 0. It must not block. If Reset is nil, the
	// connections stay.
	Reset func(lvs.ServiceKey, netip.AddrPort)
	// Inherited returns the services that another program, such as keepalived, may have left in the
	// data path. It is called once, before the first update, and may be nil.
	Inherited func() ([]lvs.ServiceState, error)
	// Suspects calls f for each server that the data path reports for quick_probe. It returns when
	// ctx ends, or when it has to be called again. If Suspects is nil, quick_probe has no effect.
	Suspects func(ctx context.Context, f func(lvs.Suspect)) error
	// Connect runs one quick probe. By default it uses a socket.
	Connect checker.ConnectFunc
	// Store is the file that holds the state across restarts.
	Store Store
	Now   func() time.Time // defaults to time.Now
	// Addresses returns this host's addresses, for ha_suspend. By default they are read from the kernel.
	Addresses func() (map[netip.Addr]bool, error)
}

// A Table is the service table of the data path. active.Table implements it.
type Table interface {
	Begin() error
	Commit() error
	Service(lvs.ServiceKey) (lvs.ServiceState, error)
	AddService(lvs.Service) error
	EditService(lvs.Service) error
	DeleteService(lvs.ServiceKey) error
	AddDestination(lvs.ServiceKey, lvs.Destination) error
	EditDestination(lvs.ServiceKey, lvs.Destination) error
	DeleteDestination(lvs.ServiceKey, destinationAddr) error
	SetTimeouts(lvs.Timeouts) error
	Flush() error
	Close() error
}
