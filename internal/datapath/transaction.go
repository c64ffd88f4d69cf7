package datapath

import (
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A transaction holds uncommitted changes to services and servers. Nothing takes effect before the commit activates
// all of it, so readers, packets and the command after a crash see all changes or none. Its methods behave as if each
// change applied at once. See docs/design/maps.md#transactions.
type transaction struct {
	table *Table

	services     map[directorServiceKey]*stagedService
	touched      []*stagedService // the same services, in the order of their first use
	hasAll       bool             // every stored service is staged
	serviceDelta int              // services added minus services deleted
	deletedIDs   []uint32         // of the deleted services

	deleted   map[trashKey]*stagedServer // the servers that were deleted and not added again
	allocated []*stagedServer            // the servers that were given a slot

	timeouts      lvs.Timeouts
	tunes         map[directorTune]int32
	timeoutRows   map[directorTimeouts]uint32 // the rows of timeout_sets in use; nil: not read yet
	timeoutsTaken map[uint32]bool
}

// A stagedService is a service with a transaction's uncommitted changes.
type stagedService struct {
	key     directorServiceKey // without an epoch
	stored  *directorService   // nil: the service is not in the maps
	desired directorService
	local   lvs.LocalAddresses // if not empty, the commit sets desired.Locals to a row with these addresses
	exists  bool               // false: the service is deleted, or never existed
	changed bool

	list        []*stagedServer // the newest first
	listLoaded  bool
	listChanged bool // the commit writes the list to a new block
	cursor      cursorTracker
}

// A stagedServer is a real server with a transaction's uncommitted changes.
type stagedServer struct {
	slot uint32       // the index of its row in the dests map
	dest directorDest // the desired row

	stored  bool // the server is in a stored list, so programs and readers use its row
	trashed bool // the transaction took the server out of the trash
	changed bool
	added   bool

	zero bool          // the commit resets the counters
	base directorStats // the raw counters that then count as zero
}

// hadRow reports whether the server had a row before the transaction, in a list or in the trash.
func (s *stagedServer) hadRow() bool { return s.stored || s.trashed }

// Begin starts a transaction that collects all changes until Commit.
func (t *Table) Begin() error {
	if t.tx == nil {
		t.tx = t.newTransaction()
	}
	return nil
}

// Commit applies all changes since Begin, or none on an error.
func (t *Table) Commit() error {
	tx := t.tx
	if tx == nil {
		return nil
	}
	t.tx = nil
	return t.commit(tx)
}

// Writable reports whether services can be added. It is always true for a Table, unlike for EmptyTable, which stands
// in when no data path is loaded.
func (t *Table) Writable() bool { return true }

func (t *Table) newTransaction() *transaction {
	return &transaction{
		table:    t,
		services: map[directorServiceKey]*stagedService{},
		deleted:  map[trashKey]*stagedServer{},
		tunes:    map[directorTune]int32{},
	}
}

// change runs f in the open transaction, or else in a new one that it commits. If f returns an error, it must have
// changed nothing.
func (t *Table) change(f func(tx *transaction) error) error {
	if t.tx != nil {
		return f(t.tx)
	}

	tx := t.newTransaction()
	if err := f(tx); err != nil {
		return err
	}

	return t.commit(tx)
}

// service returns the transaction's working copy of a service, and creates the copy on first use. A service that does
// not exist gets a copy too, in which exists is false.
func (tx *transaction) service(key directorServiceKey) (*stagedService, error) {
	if s := tx.services[key]; s != nil {
		return s, nil
	}

	stored, found, err := tx.table.storedService(key)
	if err != nil {
		return nil, err
	}
	if !found {
		return tx.stage(key, nil), nil
	}

	return tx.stage(key, &stored), nil
}

// stage creates the working copy of a service. stored is nil if the service is not in the maps.
func (tx *transaction) stage(key directorServiceKey, stored *directorService) *stagedService {
	s := &stagedService{key: key, stored: stored, exists: stored != nil}
	if stored != nil {
		s.desired = *stored
	}

	tx.services[key] = s
	tx.touched = append(tx.touched, s)
	return s
}

// stageAll creates a working copy of each active service that has none yet.
func (tx *transaction) stageAll() error {
	if err := tx.table.loadState(); err != nil {
		return err
	}
	if tx.hasAll {
		return nil
	}

	for key, stored := range tx.table.stored {
		if tx.services[key] == nil {
			tx.stage(key, &stored)
		}
	}

	tx.hasAll = true
	return nil
}

// find returns the working copy of a service. It returns lvs.ErrNoService if the service does not exist, or if the
// transaction has deleted it.
func (tx *transaction) find(k lvs.ServiceKey) (*stagedService, error) {
	s, err := tx.service(keyOf(k))
	if err != nil {
		return nil, err
	}
	if !s.exists {
		return nil, lvs.ErrNoService
	}

	return s, nil
}

// servers returns a service's staged server list, loading it on first use.
func (tx *transaction) servers(s *stagedService) ([]*stagedServer, error) {
	if s.listLoaded || !s.exists {
		return s.list, nil
	}

	// The rows must be repaired before they are copied: a killed command may have left settings pending in them.
	t := tx.table
	if err := t.loadState(); err != nil {
		return nil, err
	}

	elements := t.list(s.stored.Block)
	servers := make([]stagedServer, len(elements))
	for i, e := range elements {
		servers[i] = stagedServer{slot: e.slot(), dest: *t.dests.at(e.slot()), stored: true}
		s.list = append(s.list, &servers[i])
	}

	s.listLoaded = true
	s.cursor = newCursorTracker(len(elements))
	return s.list, nil
}

// changedServices returns the services that a commit has to write or delete. A service that the transaction has both
// added and deleted needs neither.
func (tx *transaction) changedServices() []*stagedService {
	var changed []*stagedService
	for _, s := range tx.touched {
		if s.changed && (s.exists || s.stored != nil) {
			changed = append(changed, s)
		}
	}

	return changed
}

// markListChanged records that a service's server list, or a weight in it, has changed.
func (s *stagedService) markListChanged() {
	s.changed = true
	s.listChanged = true
	if schedulerName(s.desired.Scheduler) == "wrr" {
		s.cursor.reweighted(s.weights())
	}
}

func (s *stagedService) weights() []int32 {
	weights := make([]int32, len(s.list))
	for i, server := range s.list {
		weights[i] = int32(server.dest.Weight)
	}
	return weights
}

// findServer returns the index of the server with this address and port in list, and whether it was found.
func findServer(list []*stagedServer, addr directorAddr, port uint16) (int, bool) {
	i := slices.IndexFunc(list, func(s *stagedServer) bool { return s.dest.Addr == addr && s.dest.Port == port })
	return i, i >= 0
}
