package member

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"sync/atomic"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/access"
	"github.com/drover-lvs/drover/internal/cluster/census"
	"github.com/drover-lvs/drover/internal/cluster/voter"
	"github.com/drover-lvs/drover/internal/daemon"
)

const (
	// formerFolder keeps the data that was last given up. One voter can tell the others that they were removed.
	formerFolder = "etcd.former"
	// seedFile marks the data folder of a new cluster. Without it, a voter that has no data waits to be added.
	seedFile = "new"

	handOverTimeout = 2 * time.Second
)

// A seat is this machine's etcd.
type seat struct {
	mu          sync.Mutex // held while etcd starts, stops or is restored
	running     atomic.Pointer[voter.Voter]
	generation  int      // of the running one
	authorities []string // the CAs that it has started with

	// damage is why etcd can't start in damagedFolder. A start that has failed may still hold the locks of its files.
	damage        error
	damagedFolder string
}

func (s *seat) stop() {
	if v := s.running.Swap(nil); v != nil {
		v.Close()
	}
}

// handOver passes etcd's leadership on. If that fails, the others elect a leader.
func (s *seat) handOver(ctx context.Context) {
	if v := s.running.Load(); v != nil {
		ctx, cancel := context.WithTimeout(ctx, handOverTimeout)
		defer cancel()
		_ = v.HandOver(ctx)
	}
}

// stopIfFull stops etcd before a failed write ends the agent. The data stays.
func (s *seat) stopIfFull(ctx context.Context, data string) error {
	err := voter.CheckSpace(data)
	if errors.Is(err, voter.ErrFull) {
		s.handOver(ctx)
		s.stop()
	}
	return err
}

// start starts etcd, but not again on data that it has found damaged.
func (s *seat) start(o voter.Options) (*voter.Voter, error) {
	if o.Folder == s.damagedFolder && voter.HasData(o.Folder) {
		return nil, s.damage
	}

	v, err := voter.Start(o)
	s.damagedFolder = ""
	if errors.Is(err, voter.ErrDamaged) {
		s.damage = err
		s.damagedFolder = o.Folder
	}

	return v, err
}

// vote runs etcd if the roster makes this machine a voter, and gives its data up if not.
func (m *member) vote(ctx context.Context) error {
	m.seat.mu.Lock()
	defer m.seat.mu.Unlock()

	self := m.session.Self()
	generation := m.session.Roster().Generation
	data := cluster.EtcdFolder(m.folder, generation)
	if v := m.seat.running.Load(); v != nil {
		if self.Voter && generation == m.seat.generation && !closed(v.Done()) {
			v.Recheck()
			if m.distrustsPeers() {
				m.seat.stop() // the next round starts it
			}
			return m.seat.stopIfFull(ctx, data)
		}

		m.seat.stop()
		if err := m.giveUp(cluster.EtcdFolder(m.folder, m.seat.generation)); err != nil {
			return err
		}
	}

	folders, _ := filepath.Glob(filepath.Join(filepath.Dir(data), "*")) // the pattern is valid
	for _, f := range folders {
		if f != data || !self.Voter {
			if err := m.giveUp(f); err != nil {
				return err
			}
		}
	}

	if !self.Voter {
		return nil
	}

	var err error
	if m.seat.authorities, err = m.saveAuthorities(); err != nil {
		return err
	}

	return m.startVoter(ctx, m.voterOptions(generation), generation)
}

func (m *member) giveUp(data string) error {
	former := filepath.Join(m.folder, formerFolder)
	if !voter.HasData(data) {
		return os.RemoveAll(data)
	}

	if err := os.RemoveAll(former); err != nil {
		return err
	}

	return os.Rename(data, former)
}

func (m *member) startVoter(ctx context.Context, o voter.Options, generation int) (err error) {
	seed := filepath.Join(o.Folder, seedFile)
	if _, err := os.Stat(seed); err != nil && !voter.HasData(o.Folder) {
		o.Peers, err = m.peers(ctx, o)
		if o.Peers == nil {
			return err
		}
	}

	if voter.HadIOError(o.Folder) && m.othersHaveQuorum(ctx) {
		return m.refetch(o.Folder, "etcd's data has had an I/O error")
	}

	v, err := m.seat.start(o)
	if errors.Is(err, voter.ErrDamaged) {
		if !m.othersHaveQuorum(ctx) {
			return fmt.Errorf("%w; start the other voters, or run drover cluster restore on a director", err)
		}
		return m.refetch(o.Folder, err.Error())
	}

	if err != nil {
		return err
	}

	m.seat.running.Store(v)
	m.seat.generation = generation

	if err := os.Remove(seed); !errors.Is(err, os.ErrNotExist) {
		return err
	}

	return nil
}

func (m *member) refetch(data, why string) error {
	m.host.Emit(daemon.Event{
		State:   "DAMAGED",
		Level:   slog.LevelWarn,
		Message: why + "; it is fetched from the other voters",
	})
	return m.giveUp(data)
}

func (m *member) othersHaveQuorum(ctx context.Context) bool {
	_, err := m.session.Etcd().Members(ctx)
	return err == nil
}

// peers returns etcd's members for a first start, or nil until a director has added this machine. If etcd knows the
// machine as a member that has run before, its data is lost, and peers asks for a new seat.
func (m *member) peers(ctx context.Context, o voter.Options) (map[string]netip.AddrPort, error) {
	members, err := m.session.Etcd().Members(ctx)
	peers := map[string]netip.AddrPort{}
	for _, member := range members {
		switch {
		case member.Address != o.Address:
			peers[strconv.FormatUint(member.ID, 16)] = member.Address
		case member.Name != "":
			m.say(func(p *census.Presence) { p.LostSeat = member.ID })
		default:
			peers[o.Name] = o.Address
		}
	}

	if _, added := peers[o.Name]; !added {
		return nil, err
	}

	return peers, nil
}

func (m *member) voterOptions(generation int) voter.Options {
	self := m.session.Self()
	certificate := cluster.CertificateFile(m.folder)
	ca := cluster.AuthorityFile(m.folder)
	policy := access.New(m.session)

	return voter.Options{
		Folder:   cluster.EtcdFolder(m.folder, generation),
		Name:     self.ID,
		Address:  self.EtcdAddress(),
		Log:      m.host.Log,
		TLS:      m.session.ServerTLS,
		Admit:    m.admit,
		CertFile: certificate,
		KeyFile:  certificate,
		CAFile:   ca,
		Authorize: func(ctx context.Context, cs tls.ConnectionState, data voter.Data, request any) error {
			return policy.Check(ctx, cs.PeerCertificates[0].Subject.CommonName, data, request) // admit has verified this ID
		},
		FilterExpiries: func() bool { return !m.allLocksDelayed.Load() },
	}
}

// admit lets the roster's machines use etcd, and only its voters take part in raft.
func (m *member) admit(cs tls.ConnectionState, raft bool) error {
	peer, err := m.session.Peer(cs)
	if err == nil && raft && !peer.Voter {
		return fmt.Errorf("%s is no voter", peer.Name)
	}
	return err
}
