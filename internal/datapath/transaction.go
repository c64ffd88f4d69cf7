package datapath

import (
	"slices"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A transaction holds uncommitted changes to services and servers. Nothing takes effect before commit activates all of
// it, so readers, packets and the command after a crash see all changes or none. Its methods behave as if each change
// applied at once. See docs/design/maps.md#transactions.
type transaction struct {
	table     *Table
	services  map[directorServiceKey]*stagedService
	touched   []*stagedService           // in the order in which they were first looked at
	deleted   map[trashKey]*stagedServer // servers that it deleted
	allocated []*stagedServer            // servers that it gave a slot
	ids       []uint32                   // IDs of the services that it deleted
	timeouts  lvs.Timeouts
	tunes     map[directorTune]int32

	timeoutRows   map[directorTimeouts]uint32 // the rows of timeout_sets in use; nil: not read yet
	timeoutsTaken map[uint32]bool

	serviceDelta int  // services added minus services deleted
	all          bool // touched holds every service
}

// A stagedService is a service with a transaction's uncommitted changes.
type stagedService struct {
	key     directorServiceKey // without an epoch
	stored  *directorService   // nil: it is not in the maps
	desired directorService
	exists  bool // false: it is deleted, or never was
	changed bool
	relist  bool            // it gets a new block
	listed  bool            // list has been loaded
	list    []*stagedServer // the newest first
	cursor  cursorTracker
	local   lvs.LocalAddresses // if not empty, the commit sets desired.Locals to a row with these
}

// A stagedServer is a real server with a transaction's uncommitted changes.
type stagedServer struct {
	slot    uint32
	dest    directorDest // the desired row
	stored  bool         // in a stored list: programs and readers use its row
	trashed bool         // it was in the trash
	changed bool
	added   bool
	zero    bool          // reset its counters
	base    directorStats // the raw counters that then count as zero
}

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

// Writable reports whether services can be added. It is always true for a Table, unlike for
// EmptyTable, which stands in when no data path is loaded.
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

// service returns the transaction's working copy of a service, and creates the copy on first use.
// For a service that does not exist, it returns a copy that is marked as absent.
func (tx *transaction) service(key directorServiceKey) (*stagedService, error) {
	if s := tx.services[key]; s != nil {
		return s, nil
	}

	stored, found, err := tx.table.storedService(key)
	if err != nil {
		return nil, err
	}
	if !found {
		return tx.add(key, nil), nil
	}

	return tx.add(key, &stored), nil
}

func (tx *transaction) add(key directorServiceKey, stored *directorService) *stagedService {
	s := &stagedService{key: key, stored: stored, exists: stored != nil}
	if stored != nil {
		s.desired = *stored
	}

	tx.services[key] = s
	tx.touched = append(tx.touched, s)
	return s
}

// addAll loads every active service into the transaction, except those that it already holds with their changes.
func (tx *transaction) addAll() error {
	if err := tx.table.loadState(); err != nil || tx.all {
		return err
	}

	for key, stored := range tx.table.stored {
		if tx.services[key] == nil {
			tx.add(key, &stored)
		}
	}

	tx.all = true
	return nil
}

// find returns the transaction's working copy of a service, with its uncommitted changes. It
// returns lvs.ErrNoService if the service does not exist, or if the transaction has deleted it.
func (tx *transaction) find(k lvs.ServiceKey) (*stagedService, error) {
	s, err := tx.service(keyOf(k))
	if err == nil && !s.exists {
		err = lvs.ErrNoService
	}
	return s, err
}

// servers returns a service's staged server list, loading it on first use.
func (tx *transaction) servers(s *stagedService) ([]*stagedServer, error) {
	if s.listed || !s.exists {
		return s.list, nil
	}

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

	s.listed = true
	s.cursor = newCursorTracker(len(elements))
	return s.list, nil
}

// relisted records that a service's server list, or a weight in it, has changed.
func (s *stagedService) relisted() {
	s.changed = true
	s.relist = true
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

// position returns the index of the server with this address and port in list, and whether it was found.
func position(list []*stagedServer, addr directorAddr, port uint16) (int, bool) {
	i := slices.IndexFunc(list, func(s *stagedServer) bool { return s.dest.Addr == addr && s.dest.Port == port })
	return i, i >= 0
}
