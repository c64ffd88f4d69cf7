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

type Facts struct {
	ID         uint32
	Writable   bool
	SemiSync   bool // its commits wait for a replica
	Waiting    bool // a commit is waiting for a replica
	AckerCount int  // replicas that are connected to acknowledge them
	// Witness is rpl_semi_sync_slave_enabled. Drover sets it only on a replica that has caught up,
	// and a restart clears it. So a witness still has every commit that it ever acknowledged.
	Witness       bool
	Acking        bool // semi-sync is active: the IO thread has started since witness was set
	Cloning       bool // its data is incomplete
	VerifiableTLS bool // it has TLS, and is new enough to prove its certificate by the client's password
	History       gtid.List
	Applied       gtid.List
	SlavePos      gtid.List
	Record        Record
	Source        Source

	// Only MySQL has these.
	UUID          string
	Purged        gtid.List // the part of its history that is in no binary log
	SuperWritable bool      // read_only is on, but super_read_only is off
	Anonymous     bool      // gtid_mode is not ON
	HasTLS        bool      // it has TLS
}

// A Source is the server that a replica reads from. Without one, host is empty.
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
	LogFile   string // the source's binary log, which it has read up to logPos
	LogPos    uint64
}

func (s *Source) Running() bool { return s.IO == "Yes" && s.Applying }

// Usable reports whether the server answers and has the cluster's data.
func (s *State) Usable() bool { return s.Err == nil && s.Record.Epoch > 0 }

// ClaimsPrimary reports whether the server's own copy of the table drover.state names it as the primary.
func (s *State) ClaimsPrimary() bool { return s.Usable() && s.Record.ServerID == s.ID }

func (s *State) Follows(source netip.Addr) bool {
	a, err := netip.ParseAddr(s.Source.Host)
	return err == nil && a == source
}

// Protected reports whether s is a writable primary whose commits wait for a replica.
func (s *State) Protected() bool {
	return s.ClaimsPrimary() && s.Writable && s.SemiSync && s.Record.Alone == NotAlone
}

func (s *State) LacksAcks() bool { return s.SemiSync && (s.Waiting || s.AckerCount == 0) }

// Stranded reports whether the replica is marked as having been mismatched, as after RESET MASTER on the primary.
// Its GTID position then means nothing until its data is replaced by a clone.
func (s *State) Stranded() bool { return s.Record.Notes[StrandedNote] != "" }

// Broken reports whether the replica s can't apply the transactions that it receives. It may still send semi-sync
// acknowledgements, but they are not safe to rely on: a repair is likely to discard its relay log.
func (s *State) Broken() bool {
	return s.Errant() || s.Stranded() || s.Source.SQLError != "" && !s.Source.Applying
}
