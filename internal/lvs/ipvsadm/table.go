package ipvsadm

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/lvs"
)

// Mode says what a command is about to do with the table, so that a data path is loaded only by
// a command that needs one.
type Mode int

// The levels of access to the virtual server table. Each includes those before it. If no data path is loaded, Read and
// Change see an empty table.
const (
	Read   Mode = iota // list, save
	Change             // edit, delete, zero, daemons
	Add                // add a service, set timeouts: needs a loaded data path
)

// A Table holds the virtual services, their servers and their connections, with ip_vs's rules.
// Its methods return the errors of package lvs, which are printed as they are.
type Table interface {
	Store
	DaemonTable
}

// A Store is the part of a Table that the data path holds, and that one transaction can change.
type Store interface {
	ServiceTable
	DestinationTable
	ConnectionTable
	Transactions
	Close() error
}

// Transactions group several changes so that they take effect atomically.
type Transactions interface {
	Begin() error   // later changes are validated at once, but take effect at Commit
	Commit() error  // on an error nothing is changed
	Writable() bool // false: it can't store anything, and must be reopened in mode Add
}

// ServiceTable holds virtual services.
type ServiceTable interface {
	Services() ([]lvs.ServiceState, error) // in the table's own order, which --nosort shows
	Service(lvs.ServiceKey) (lvs.ServiceState, error)
	StagedService(lvs.ServiceKey) (lvs.Service, error) // its settings, with the changes of the open transaction
	AddService(lvs.Service) error
	EditService(lvs.Service) error
	DeleteService(lvs.ServiceKey) error
	Flush() error               // deletes every service
	Zero(*lvs.ServiceKey) error // zeroes the counters of a service, or with nil of all
}

// DestinationTable holds the servers of virtual services.
type DestinationTable interface {
	AddDestination(lvs.ServiceKey, lvs.Destination) error
	EditDestination(lvs.ServiceKey, lvs.Destination) error
	DeleteDestination(lvs.ServiceKey, netip.AddrPort) error
}

// ConnectionTable is the part of a Table that deals with connections and their timeouts.
type ConnectionTable interface {
	Connections() ([]lvs.Connection, error)
	CountLocal() (map[lvs.LocalUse]int, error) // FULLNAT's connections
	Size() (int, error)                        // of the hash table, for the header of a listing
	Timeouts() (lvs.Timeouts, error)
	SetTimeouts(lvs.Timeouts) error // zero values leave a timeout unchanged
}

// DaemonTable holds the connection sync daemons.
type DaemonTable interface {
	Daemons() ([]lvs.SyncDaemon, error) // the master first
	StartDaemon(lvs.SyncDaemon) error
	StopDaemon(lvs.SyncRole) error
}
