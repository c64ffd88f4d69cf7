package cluster

import (
	"context"
	"crypto/sha256"
	"crypto/x509"
	"errors"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/signed"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/etcd"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// pollInterval is how often a process looks for what other processes have done to the folder.
const pollInterval = 500 * time.Millisecond

var errClosed = errors.New("the session with the cluster is closed")

// A Session is one process's access to the cluster. It is safe for concurrent use, and several may share a folder.
type Session struct {
	folder         string
	self           identity
	firstAuthority *x509.Certificate // from ca.pem; it counts until the roster names the CAs
	store          store.Store
	etcd           *etcd.Client
	stop           context.CancelFunc
	running        sync.WaitGroup
	done           chan struct{}

	identities fileCache[identity]
	files      fileCache[[]byte]
	documents  fileCache[signed.Version]
	plaintexts memo[string, plaintext]           // by document
	verified   memo[[sha256.Size]byte, struct{}] // hashes of a key, a statement and its valid signature

	mu      sync.Mutex
	view    *view
	machine Machine          // this one, as the roster last had it
	err     error            // why done is closed
	watched bool             // the watch has yielded at least once
	away    error            // the watch's last error
	faults  map[string]error // by document
	changed chan struct{}    // closed and replaced at each change
}

// Open returns a session for the member whose identity is in folder, or ErrNotMember. It never waits for etcd.
func Open(folder string) (*Session, error) {
	s, err := load(folder)
	if err != nil {
		return nil, err
	}

	s.etcd = etcd.Dial(s.etcdOptions())
	s.start(s.etcd)
	return s, nil
}

// OpenOn is Open with another store than the cluster's etcd.
func OpenOn(folder string, on store.Store) (*Session, error) {
	s, err := load(folder)
	if err != nil {
		return nil, err
	}
	s.start(on)
	return s, nil
}

// Await is Open, but waits until the machine has joined a cluster.
func Await(ctx context.Context, folder string) (*Session, error) {
	for {
		if s, err := Open(folder); !errors.Is(err, ErrNotMember) {
			return s, err
		}
		if err := sleep.ToTick(ctx, sleep.Slow); err != nil {
			return nil, err
		}
	}
}

// load returns a session that knows only the folder.
func load(folder string) (*Session, error) {
	self, err := readIdentity(folder)
	if err != nil {
		return nil, err
	}

	s := &Session{folder: folder, self: self, done: make(chan struct{}), changed: make(chan struct{})}
	if s.firstAuthority, err = readCertificate(AuthorityFile(folder)); err != nil {
		return nil, err
	}

	if _, err := s.reload(); err != nil {
		return nil, err
	}

	return s, s.Err()
}

func (s *Session) start(on store.Store) {
	var ctx context.Context
	ctx, s.stop = context.WithCancel(context.Background())
	s.store = on
	s.running.Go(func() { s.watchStore(ctx) })

	s.running.Go(func() {
		for sleep.ToTick(ctx, pollInterval) == nil && s.stillMember() {
			s.current()
		}
	})
}

// stillMember ends the session if the folder was wiped, and reports whether the session goes on.
func (s *Session) stillMember() bool {
	self, err := s.identities.read(filepath.Join(s.folder, identityFile), func(string) (identity, error) {
		return readIdentity(s.folder)
	})
	if errors.Is(err, ErrNotMember) || err == nil && self.ID != s.self.ID {
		s.end(ErrNotMember)
	}

	return s.Err() == nil
}

// Close ends the session. Leases that it has granted run out.
func (s *Session) Close() {
	s.end(errClosed)
	s.stop()
	s.running.Wait()
	if s.etcd != nil {
		s.etcd.Close()
	}
}

// Done is closed when the machine has left or was removed, and by Close.
func (s *Session) Done() <-chan struct{} { return s.done }

// Err returns nil until Done is closed, and then why. It matches ErrNotMember unless Close was the cause.
func (s *Session) Err() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.err
}

// Self returns this machine as the roster has it, or last had it.
func (s *Session) Self() Machine {
	s.current()
	s.mu.Lock()
	defer s.mu.Unlock()
	m := s.machine
	m.Roles = slices.Clone(m.Roles)
	return m
}

// Roster returns the newest verified roster. It does not ask the store.
func (s *Session) Roster() Roster { return s.current().roster.clone() }

// Store returns the shared store. Its values are untrusted input.
func (s *Session) Store() store.Store { return s.store }

// Etcd returns the client behind Store, or nil after OpenOn.
func (s *Session) Etcd() *etcd.Client { return s.etcd }

// Folder returns the folder that the session was opened on.
func (s *Session) Folder() string { return s.folder }

// ClusterID returns the cluster's name, which comes from its first CA's key.
func (s *Session) ClusterID() string { return s.self.Cluster }

func (s *Session) end(why error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.endLocked(why)
}

func (s *Session) endLocked(why error) {
	if s.err == nil {
		s.err = why
		close(s.done)
	}
}

func (s *Session) notify() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.notifyLocked()
}

func (s *Session) notifyLocked() {
	close(s.changed)
	s.changed = make(chan struct{})
}
