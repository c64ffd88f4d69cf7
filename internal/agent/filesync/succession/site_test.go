package succession

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// A site is the servers a, b and c with one tree, whose origin is a. Each second, every origin
// sends a proof to the servers that it reaches.
type site struct {
	*clustertest.Cluster
	t       *testing.T
	a, b, c *server

	mu     sync.Mutex // protects what follows, and the servers
	broken map[string]bool
}

type server struct {
	*site
	name     string
	session  *cluster.Session
	keeper   *Keeper
	stop     func()
	dead     bool
	lagging  bool // it hears the origin, and gets no proof
	claim    wire.Claim
	evidence Evidence
	refusal  error    // of Succeed
	polled   func()   // runs after each poll, with the site locked
	waits    []string // the reasons that it has announced
}

func newSite(t *testing.T) *site {
	s := &site{Cluster: clustertest.New(t), t: t, broken: map[string]bool{}}
	add := func(name string, role cluster.Role) *server {
		x := &server{site: s, name: name, session: s.Add(name, role), claim: wire.Claim{Epoch: 1, Origin: "a"}}
		waits := func(reason string) { s.change(func() { x.waits = append(x.waits, reason) }) }
		x.keeper = New(Options{Name: "site", Self: name, Servers: []string{"a", "b", "c"}, Tree: x, Waits: waits})
		return x
	}

	s.a = add("a", cluster.Server)
	s.b = add("b", cluster.Server)
	s.c = add("c", cluster.Server)

	for _, x := range s.all() {
		x.start()
	}

	s.want(3, "a>a; b>a; c>a")
	return s
}

func (s *site) all() []*server { return []*server{s.a, s.b, s.c} }

func (s *site) change(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *site) cut(pairs ...string) {
	s.change(func() {
		for _, pair := range pairs {
			s.broken[pair] = true
		}
	})
}

// meet reports whether two servers can talk. If so, both take the newer claim.
func (s *site) meet(x, y *server) bool {
	if x == y || x.dead || y.dead || s.broken[x.name+y.name] || s.broken[y.name+x.name] {
		return false
	}
	if x.claim.Epoch > y.claim.Epoch {
		x, y = y, x
	}

	if x.claim.Epoch < y.claim.Epoch {
		x.claim = y.claim
		x.evidence = Evidence{}
	}

	return true
}

func (s *site) send() {
	for _, from := range s.all() {
		for _, to := range s.all() {
			if s.meet(from, to) && to.claim.Origin == from.name {
				to.evidence.Heard = time.Now()
				if !to.lagging {
					to.evidence.Complete = time.Now()
				}
			}
		}
	}
}

func (s *server) Claim() (c wire.Claim) {
	s.change(func() { c = s.claim })
	return c
}

func (s *server) Evidence(wire.Claim) (e Evidence) {
	s.change(func() { e = s.evidence })
	return e
}

func (s *server) Poll(context.Context, wire.Claim) map[string]Opinion {
	opinions := map[string]Opinion{}
	for _, other := range s.all() {
		var reached bool
		s.change(func() { reached = s.meet(s, other) })
		if reached {
			opinions[other.name] = other.keeper.Opinion(other.Claim())
		}
	}

	s.change(func() {
		if s.polled != nil {
			s.polled()
		}
	})

	return opinions
}

func (s *server) Succeed(from wire.Claim, epoch uint64) (err error) {
	s.change(func() {
		if s.claim != from {
			err = errors.New("moved")
		} else {
			err = s.refusal
			if err == nil {
				s.claim = wire.Claim{Epoch: epoch, Origin: s.name}
				s.evidence = Evidence{}
			}
		}
	})

	return err
}

func (s *server) start() {
	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	running.Go(func() { s.keeper.Run(ctx, s.session) })
	s.change(func() { s.dead = false })

	s.stop = func() {
		cancel()
		running.Wait()
		s.change(func() { s.dead = true })
	}
	s.t.Cleanup(s.stop)
}

func (s *site) wait(seconds int) {
	for range seconds {
		time.Sleep(time.Second)
		s.change(s.send)
	}
}

// want lets some seconds pass, and checks each running server's origin and reason.
func (s *site) want(seconds int, want string) {
	s.t.Helper()

	s.wait(seconds)
	var got []string
	for _, x := range s.all() {
		if !x.dead {
			got = append(got, strings.TrimSpace(fmt.Sprintf("%s>%s %s", x.name, x.Claim().Origin, x.keeper.Reason())))
		}
	}

	if strings.Join(got, "; ") != want {
		s.t.Fatalf("\n got %s\nwant %s", strings.Join(got, "; "), want)
	}
}

func (s *site) equal(what string, want, got any) {
	s.t.Helper()
	if diff := cmp.Diff(want, got); diff != "" {
		s.t.Errorf("%s (-want +got):\n%s", what, diff)
	}
}

// holders returns the servers that hold the lease, or wait for it.
func (s *site) holders() (names []string) {
	synctest.Wait()
	state, err := s.Server.Client().List(s.t.Context(), "files/site/origin/")
	s.equal("error", nil, err)

	for _, h := range store.Holders(state) {
		names = append(names, string(h.Data))
	}

	return names
}

// record stores a move of the given age. A nil signer leaves it unsigned.
func (s *site) record(signer *server, epoch uint64, age time.Duration) {
	const key = "files/site/moved"
	data := fmt.Appendf(nil, `{"epoch":%d,"at":%q}`, epoch, time.Now().Add(-age).Format(time.RFC3339))
	if signer != nil {
		data = signer.session.Sign(key, data)
	}

	_, err := s.Server.Client().Commit(s.t.Context(), store.Txn{Put: map[string][]byte{key: data}})
	s.equal("error", nil, err)
	synctest.Wait()
}
