package datapath

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/lvs"
)

// A Mirror gives connection sync (package connsync) access to the connection table. It scans the entries in place, so
// it adds no work for packets.
//
// It uses the network namespace of the calling thread, and reopens the data path after an unload, load or upgrade. It
// is not safe for concurrent use.
type Mirror struct {
	pin     uint64    // the inode of the adopting program's pin; 0: nothing is open
	checked time.Time // when pin was last compared with the pin on disk

	table *Table
	adopt *ebpf.Program
	conns entries

	scanner
	live    atomic.Int64
	servers serverIndex
	batch   directorAdoptions
	pending map[flowKey]pendingConn
	// stranded counts the pending connections of ECMP services. It may be too high until they are next retried.
	stranded atomic.Int64
}

// sentState records what was last sent to the peers about a connection.
type sentState struct {
	word uint64 // its state word at that time; 0: nothing was sent
	seen uint32 // the time of its last packet then, in ms
}

// NewMirror returns a Mirror that opens the data path on first use.
func NewMirror() *Mirror { return &Mirror{pending: map[flowKey]pendingConn{}} }

// Close releases the maps and the program that the Mirror has open.
func (m *Mirror) Close() error {
	if m.pin == 0 {
		return nil
	}

	m.pin = 0
	m.scanner = scanner{}
	m.servers = serverIndex{}

	return errors.Join(m.conns.close(), m.adopt.Close(), m.table.Close())
}

// checkInterval is how often a Mirror checks whether the data path was replaced.
const checkInterval = time.Second

// open makes sure that the current data path is open. It returns ErrNotLoaded if there is none.
func (m *Mirror) open() error {
	if m.pin != 0 && time.Since(m.checked) < checkInterval && !m.table.outgrown() {
		return nil
	}

	m.checked = time.Now()
	return withFolder(func(f folder) error {
		pin, err := inode(f.Pin(programPrefix + directorProgAdoptBatch))
		switch {
		case errors.Is(err, fs.ErrNotExist):
			return &OtherVersionError{"the data path can't take over connections from other directors"}
		case err != nil:
			return err
		case pin == m.pin:
			return m.table.followGrowth()
		}

		if err := m.Close(); err != nil {
			return err
		}

		return m.openAt(f, pin)
	})
}

func (m *Mirror) openAt(f folder, pin uint64) (err error) {
	v, err := f.openToRead()
	if err != nil {
		return err
	}

	m.table = newTableOf(v, nil)
	defer func() {
		if err != nil {
			err = errors.Join(err, m.adopt.Close(), m.table.Close())
		}
	}()

	if m.adopt, err = ebpf.LoadPinnedProgram(f.Pin(programPrefix+directorProgAdoptBatch), nil); err != nil {
		return fmt.Errorf("open the adopting program: %w", err)
	}

	return m.attach(pin)
}

// attach maps the connection entries of the open table into memory, and resets the scanner.
func (m *Mirror) attach(pin uint64) (err error) {
	if m.conns, err = mapEntries(m.table.maps); err != nil {
		return err
	}
	m.pin = pin
	m.scanner = newScanner(m.conns)
	return nil
}

func inode(path string) (uint64, error) {
	info, err := os.Stat(path)
	if err != nil {
		return 0, err
	}
	return info.Sys().(*syscall.Stat_t).Ino, nil
}

// Changes calls f for each connection that the peers need an update on since the last call: it is new, its state
// changed, or it is still in use and would soon expire on the peers. Without a data path it reports none.
func (m *Mirror) Changes(f func(lvs.SyncedConnection)) error {
	if loaded, err := m.openIfLoaded(); !loaded {
		return err
	}
	return m.scan(f)
}

// Page calls f for about pageEntries connections, changed or not, from a row of the table on. It returns the row that
// follows them, or 0 at the end. Without a data path it reports none.
func (m *Mirror) Page(from int, f func(lvs.SyncedConnection)) (next int, err error) {
	if loaded, err := m.openIfLoaded(); !loaded {
		return 0, err
	}
	return int(m.page(uint32(from), pageEntries, f)), nil
}

func (m *Mirror) openIfLoaded() (bool, error) {
	err := m.open()
	if errors.Is(err, ErrNotLoaded) {
		return false, m.Close()
	}
	return err == nil, err
}

// Len returns the number of connections and templates at the last call of Changes. It is safe for concurrent use.
func (m *Mirror) Len() int { return int(m.live.Load()) }

// stateSynced selects the bits of a connection's State field that are synced to peer directors: the protocol state and
// the inactive flag.
const stateSynced = stateMask | stateInactive

func (t *sentState) sameConnection(word uint64) bool {
	return t.word != 0 && generationOf(t.word) == generationOf(word)
}

// needsSync reports whether the peer directors' copy of a live connection is out of date, given the
// connection's current state word and the time of its last packet (seen).
func (t *sentState) needsSync(word uint64, seen uint32) bool {
	switch {
	case word&stateAdopted != 0:
		return false // it came from a peer
	case !t.sameConnection(word), (t.word^word)&stateSynced != 0:
		return true
	}

	// The peers' copy expires after the timeout that we sent. Refresh it after a quarter of that.
	quarter := uint32(t.word >> stateTimeoutShift & stateTimeoutMask * 1000 / 4)
	return seen-t.seen > quarter && int32(seen-t.seen) > 0
}

// isSyncable reports whether an entry's state is one that ip_vs syncs. That excludes half-open connections, which
// forged addresses can create, and connections that only await their last packet.
func isSyncable(c *directorConn) bool {
	if c.Family&familyTemplate != 0 || lvs.Protocol(c.Protocol) == lvs.UDP {
		return true
	}
	if lvs.Protocol(c.Protocol) == lvs.SCTP {
		return lvs.SCTPSynced(lvs.State(c.State & stateMask))
	}

	switch lvs.State(c.State & stateMask) {
	case lvs.StateEstablished, lvs.StateFinWait, lvs.StateCloseWait, lvs.StateTimeWait, lvs.StateClose:
		return true
	}

	return false
}

// synced converts an entry of the connection table to the form that connection sync sends to peer directors.
func (m *Mirror) synced(c *connCopy, now uint32) lvs.SyncedConnection {
	t := m.table.connection(c, now)
	s := lvs.SyncedConnection{
		Protocol:    t.Protocol,
		Client:      t.Client,
		Virtual:     t.Virtual,
		Destination: t.Destination,
		Local:       t.Local,
		Forwarding:  t.Forwarding,
		State:       t.State,
		Template:    t.Template,
		Inactive:    !t.Active,
		NoOutput:    c.State&stateNoOutput != 0,
		Splice:      c.splice,
		Timeout:     max(t.Expires.Round(time.Second), time.Second),
	}

	if t.Template { // a template carries its full timeout, however long it has been idle
		s.Timeout = time.Duration(c.State>>stateTimeoutShift&stateTimeoutMask) * time.Second
	}

	if d := m.table.dests.at(c.Dest); d.Protocol == 0 {
		s.Mark = markOf(d.Vaddr, lvs.Family(d.Family))
	}

	return s
}
