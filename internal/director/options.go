package director

import (
	"context"
	"log/slog"
	"net/netip"
	"time"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/connsync"
	"github.com/drover-lvs/drover/internal/instep"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/status"
	"github.com/drover-lvs/drover/internal/vrrp"
)

// Options are what a director stands on.
type Options struct {
	// Load reads the configuration, at start and at each reload. An error says why it is not to be used.
	Load func() (*config.Config, error)
	// Open opens the table of services for one change, which Close ends.
	Open func() (Table, error)
	// Look tells whether a service is in the data path: lvs.ErrNoService if it is not, as when the data path was unloaded
	// behind the director's back; nil: nobody looks.
	Look func(lvs.ServiceKey) error
	// Reset ends the connections of a server with weight 0, and must not wait; nil: they stay.
	Reset func(lvs.ServiceKey, netip.AddrPort)
	// Keep is where what must outlive the director is kept.
	Keep Store
	// Router keeps the virtual routers; nil: there are none. Its changes come to Changed.
	Router Router
	// Sync keeps the connection table in step with other directors'; nil: nobody does.
	Sync Sync
	// Neighbours keeps the BFD sessions; nil: there are none. Its changes come to Neighbour.
	Neighbours Neighbours
	// Tell is called with each event, in order, and must not wait; nil: nobody is told. Set tells it of a
	// configuration that is in force.
	Tell Teller
	Log  *slog.Logger
	Now  func() time.Time // nil: time.Now
	// Addresses gives those of this host, for ha_suspend; nil: the kernel is asked.
	Addresses func() (map[netip.Addr]bool, error)
}

// A Table is what the director needs of the data path: datapath.Table has it.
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

// A Router keeps virtual routers: router.Router is one.
type Router interface {
	Run(context.Context)
	Set(*config.Config)
	Status() []vrrp.Status
	// Refresh is called when the data path was made anew: it knows of no VIP then.
	Refresh()
	// Yield has a virtual router stand back, as vrrp.Machine does.
	Yield(instance string, s vrrp.Stand, why string)
}

// Sync keeps connection tables in step: instep.Keeper does.
type Sync interface {
	Run(context.Context)
	Set(*config.Config)
	Changed(vrrp.Change)
	Unserved(n int)         // virtual servers without a quorum
	Say(*connsync.Words)    // what operators have said; what others have, comes to Heard
	Status() *instep.Status // nil: the configuration has no connection sync
}

// A Teller tells others of events: programs, pipes, mail, web hooks.
type Teller interface {
	Set(*config.Config)
	Tell(status.Event)
}
