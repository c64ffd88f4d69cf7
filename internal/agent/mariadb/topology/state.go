// Package topology has the values that describe a MariaDB or MySQL primary and its replicas at one moment. It does no
// I/O: package mariadb reads the values from the servers, and package decide draws conclusions from them.
//
// The comment of package mariadb explains the terms witness, alone, record, note and term.
package topology

import (
	"net/netip"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/net/gtid"
)

// A State is what is known about one configured server.
type State struct {
	wire.Member
	Facts

	Err      error // why the server can't be used; nil: it answers
	LoginErr error // why a new session fails although the current session works
}

// Facts are a server's own answers about its replication.
type Facts struct {
	ID       uint32 // server_id
	Writable bool
	Cloning  bool // its data is incomplete

	// Semi-sync as a primary.
	SemiSync   bool // its commits wait for a replica
	Waiting    bool // a commit is waiting for a replica
	AckerCount int  // the replicas that are connected to acknowledge commits

	// Witness is rpl_semi_sync_slave_enabled. Drover sets it only on a replica that has caught up, and a restart clears
	// it. So a witness still has every commit that it ever acknowledged.
	Witness bool
	Acking  bool // semi-sync is active: the IO thread has started since Witness was set

	History  gtid.List // all its transactions, by the server that wrote them
	Applied  gtid.List // the position of its data
	SlavePos gtid.List // the position that it has reached by replication

	Record Record
	Source Source

	VerifiableTLS bool // it has TLS, and is new enough to prove its certificate by the client's password

	// Only MySQL has these.
	UUID          string
	Purged        gtid.List // the part of its history that is in no binary log
	SuperWritable bool      // read_only is on, but super_read_only is off
	Anonymous     bool      // gtid_mode is not ON
	HasTLS        bool
}

// WithoutProgress returns the facts without the values that ordinary commits change.
func (f *Facts) WithoutProgress() Facts {
	steady := *f
	steady.Waiting = false
	steady.History = nil
	steady.Applied = nil
	steady.SlavePos = nil
	steady.Purged = nil
	steady.Record.Heartbeat = 0

	steady.Source.Received = nil
	steady.Source.RelayFile = ""
	steady.Source.RelayPos = 0
	steady.Source.LogFile = ""
	steady.Source.LogPos = 0

	return steady
}

// A Source is a replica's link to the server that it reads from, as SHOW SLAVE STATUS describes the link.
type Source struct {
	Host      string
	Port      int
	ID        uint32
	IO        string // Yes, No, Connecting or Preparing
	Applying  bool
	ByGTID    bool
	Filter    string // the name of a replication filter that is set
	Received  gtid.List
	IOErrno   uint64
	IOError   string
	SQLError  string
	RelayFile string
	RelayPos  uint64
	LogFile   string // the source's binary log, which it has read up to LogPos
	LogPos    uint64
}

// Running reports whether the replica both receives and applies.
func (s *Source) Running() bool { return s.Connected() && s.Applying }

// Exists reports whether the server is set up as a replica.
func (s *Source) Exists() bool { return s.Host != "" }

// Connected reports whether the IO thread is logged in to the source.
func (s *Source) Connected() bool { return s.IO == "Yes" }

// IOStopped reports whether the IO thread is stopped. A thread that keeps trying to connect is not stopped.
func (s *Source) IOStopped() bool { return s.IO == "No" }

// Usable reports whether the server answers and has the cluster's data.
func (s *State) Usable() bool { return s.Err == nil && s.Record.Epoch > 0 }

// ClaimsPrimary reports whether the server's own copy of the table drover.state names it as the primary.
func (s *State) ClaimsPrimary() bool { return s.Usable() && s.Record.ServerID == s.ID }

// Follows reports whether s is set to replicate from the address, even if replication is stopped.
func (s *State) Follows(source netip.Addr) bool {
	a, err := netip.ParseAddr(s.Source.Host)
	return err == nil && a == source
}

// Protected reports whether s is a writable primary whose commits wait for a replica.
func (s *State) Protected() bool {
	return s.ClaimsPrimary() && s.Writable && s.SemiSync && s.Record.Alone == NotAlone
}

// LacksAcks reports whether a commit on the primary s is waiting for a replica, or would have to wait.
func (s *State) LacksAcks() bool { return s.SemiSync && (s.Waiting || s.AckerCount == 0) }

// Stranded reports whether the replica is marked as having missed transactions for good, as after RESET MASTER on the
// primary. Its position then means nothing until a clone replaces its data.
func (s *State) Stranded() bool { return s.Record.Notes[StrandedNote] != "" }

// Broken reports whether the replica s can't apply the transactions that it receives. It may still acknowledge commits,
// but a failover can't rely on it: a repair is likely to discard its relay log.
func (s *State) Broken() bool {
	failed := s.Source.SQLError != "" && !s.Source.Applying
	return s.Errant() || s.Stranded() || failed
}
