package cluster

import (
	"cmp"
	"context"
	"errors"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/drover-lvs/drover/internal/cluster/lock"
	"github.com/drover-lvs/drover/test/faults"
	"github.com/drover-lvs/drover/test/must"
)

var (
	soakFaults = flag.Int("faults", 0, "how many faults TestSoakLocks injects")
	soakSeed   = flag.Uint64("fault-seed", 0, "the seed of its first fault; 0: a random one")
)

// A lockSite has three voters and a client, with ten contenders for one lock.
type lockSite struct {
	*Site
	contenders []*contender // contender i is on machine i%4
	faulty     []*faults.Machine
	token      int64 // the highest so far
}

func newLockSite(t *testing.T) *lockSite {
	s := &lockSite{Site: Up(t, "lvs1:director", "rs1:server", "rs2:server", "rs3:server")}
	for i := range 10 {
		s.contenders = append(s.contenders, &contender{machine: s.Machines[i%len(s.Machines)], command: i >= 7})
	}

	for _, m := range s.Machines {
		m.Run(fmt.Sprintf("echo 'locks {\ngroup %d\nsocket %s\n}' >> drover.conf; drover agent reload",
			os.Getgid(), m.lockSocket()))
		f := m.faulty()
		f.Kill = func() {
			m.StopAgent(syscall.SIGKILL)
			for _, c := range s.contenders {
				if cmd := c.process.Load(); c.machine == m && cmd != nil {
					_ = cmd.Process.Kill() // it may have ended
				}
			}
		}

		s.faulty = append(s.faulty, f)
	}

	return s
}

func (m *Machine) lockSocket() string { return m.Home + "/locks" }

// faulty returns the machine as a target of faults. Freezes and slow disks affect its agent.
func (m *Machine) faulty() *faults.Machine {
	return &faults.Machine{
		T: m.site.t, Name: m.Name, Address: m.Addr, Start: m.StartAgent,
		Run:  func(args ...string) { m.Run(args[0] + " '" + strings.Join(args[1:], "' '") + "'") },
		Kill: func() { m.StopAgent(syscall.SIGKILL) },
		PIDs: func() []int {
			if m.Agent == nil {
				return nil
			}
			return []int{m.Agent.Process.Pid}
		},
	}
}

// leader returns the index of the machine that leads etcd.
func (s *lockSite) leader() int {
	_, name := voters(s.Machines[0])
	return slices.IndexFunc(s.Machines, func(m *Machine) bool { return m.Name == name })
}

// awaitGrants waits until each of the contenders has had the lock once more.
func (s *lockSite) awaitGrants(contenders ...*contender) {
	s.t.Helper()

	for _, c := range contenders {
		c.grants.Store(0)
	}

	s.Eventually(func() error {
		if i := slices.IndexFunc(contenders, func(c *contender) bool { return c.grants.Load() == 0 }); i >= 0 {
			return fmt.Errorf("a contender on %s does not get the lock; its last error: %v",
				contenders[i].machine.Name, contenders[i].missed.Load())
		}
		return nil
	})
}

// pin makes a contender take the lock, and keep it until it is lost or the fault is over.
func (s *lockSite) pin(c *contender) faults.Undo {
	s.t.Helper()

	c.keep.Store(true)
	s.Eventually(func() error {
		if !c.keeping.Load() {
			return errors.New("the contender does not get the lock")
		}
		return nil
	})

	return func() { c.keep.Store(false) }
}

// try records a history around a fault, and checks it.
func (s *lockSite) try(seed uint64, fault func()) {
	s.t.Helper()

	ctx, cancel := context.WithCancel(s.t.Context())
	var running sync.WaitGroup
	stop := func() {
		cancel()
		running.Wait()
	}
	defer stop()

	start := time.Now()
	histories := make([][]grant, len(s.contenders))
	for i, c := range s.contenders {
		running.Go(func() { histories[i] = c.contend(ctx, i, rand.New(rand.NewPCG(seed, uint64(i+1))), start) })
	}

	if s.token == 0 {
		s.awaitGrants(s.contenders...)
	} else { // each has had the lock, so it is enough that they contend again
		s.awaitGrants(s.contenders[0])
	}

	fault()
	stop()

	history := slices.Concat(histories...)
	if result := checkLocks(history, s.token); result != porcupine.Ok {
		slices.SortFunc(history, func(a, b grant) int { return cmp.Compare(a.got, b.got) })
		for _, g := range history {
			s.t.Log(g)
		}
		s.t.Fatalf("seed %d: porcupine says %s of this history, which began above token %d", seed, result, s.token)
	}

	for _, g := range history {
		s.token = max(s.token, g.token)
	}

	s.t.Logf("seed %d: %d grants are linearizable", seed, len(history))
}

// TestSlowLockHistory freezes and unplugs etcd's leader, on which a contender holds the lock. It
// wakes up unplugged, and takes itself for the leader for a moment. The others get the lock when it
// has expired.
func TestSlowLockHistory(t *testing.T) {
	t.Parallel()

	s := newLockSite(t)
	s.try(1, func() {
		leader := s.leader()
		unpin := s.pin(s.contenders[leader])
		thaw := s.faulty[leader].Freeze()
		defer faults.All(unpin, s.faulty[leader].Unplug())()

		time.Sleep(lock.TTL / 2) // the length of the fault
		thaw()
		s.awaitGrants(s.contenders[(leader+1)%len(s.Machines)])
	})
}

// TestSlowLocksOutliveFrozenLeader freezes etcd's leader until every lease has run out by its own clock. When it wakes
// up, the locks that the next leader has renewed must stay.
func TestSlowLocksOutliveFrozenLeader(t *testing.T) {
	t.Parallel()

	// etcd revokes 16 leases at a time, and gives up on each after 7 seconds.
	const locks, secondBatch = 24, 10 * time.Second
	s := newLockSite(t)

	leader := s.leader()
	client := lock.NewClient(s.Machines[(leader+1)%len(s.Machines)].lockSocket())
	var held []lock.Lock
	for i := range locks {
		l, err := client.Acquire(t.Context(), lock.Request{Name: fmt.Sprint("job", i), Wait: limit})
		must.NoError(t, err)
		defer func() { _ = l.Release(t.Context()) }()
		held = append(held, l)
	}

	thaw := s.faulty[leader].Freeze()
	time.Sleep(lock.TTL + time.Second) // the length of the fault
	thaw()
	time.Sleep(secondBatch)
	if holders, err := client.List(t.Context()); err != nil || len(holders) != locks {
		t.Errorf("%d of %d locks are still held: %v", len(holders), locks, err)
	}

	for i, l := range held {
		select {
		case <-l.Lost():
			t.Errorf("the holder of lock %d had to stop", i)
		default:
		}
	}
}

// TestSoakLocks injects random faults. A third are double, and half outlast the lease of a holder on the first victim.
// Leases are revoked at random moments, and a quarter of the faults also freeze etcd's leader. After each, every contender
// must get the lock again.
func TestSoakLocks(t *testing.T) {
	if *soakFaults == 0 {
		t.Skip("needs -faults")
	}

	first := cmp.Or(*soakSeed, rand.Uint64N(1e9))
	t.Logf("repeat with -faults=%d -fault-seed=%d", *soakFaults, first)

	s := newLockSite(t)
	for seed := first; seed < first+uint64(*soakFaults); seed++ {
		s.try(seed, func() {
			s.randomFault(seed)
			s.awaitGrants(s.contenders...)
		})
	}
}

func (s *lockSite) randomFault(seed uint64) {
	random := rand.New(rand.NewPCG(seed, 0))
	holder := random.IntN(len(s.contenders))
	victims := []*faults.Machine{s.faulty[holder%len(s.faulty)]}
	if random.IntN(3) == 0 {
		victims = append(victims, faults.Others(s.faulty, victims[0])[random.IntN(len(s.faulty)-1)])
	}

	var undo []faults.Undo
	var expiry time.Duration
	if random.IntN(2) == 0 {
		undo = append(undo, s.pin(s.contenders[holder]))
		expiry = lock.TTL + time.Duration(random.Int64N(int64(lock.TTL))) // Some outlast the delay too.
	}

	revokeSometimes := func() {
		if random.IntN(2) == 0 {
			count, _ := s.Machines[holder%len(s.Machines)].revokeLeases() // The machine may be cut off.
			s.t.Logf("%s seed %d: revoked leases: %s", time.Now().Format(time.TimeOnly), seed, count)
		}
	}

	if leader := s.leader(); random.IntN(4) == 0 && leader >= 0 && !slices.Contains(victims, s.faulty[leader]) {
		s.t.Logf("%s seed %d: the leader %s freezes", time.Now().Format(time.TimeOnly), seed, s.faulty[leader].Name)
		undo = append(undo, s.faulty[leader].Freeze())
	}

	revokeSometimes()
	for _, victim := range victims {
		what, end := faults.Random(random, s.faulty, victim)
		s.t.Logf("%s seed %d: %s", time.Now().Format(time.TimeOnly), seed, what)
		undo = append(undo, end)
		time.Sleep(time.Duration(random.IntN(5000)) * time.Millisecond) // so that the next step meets any stage of an election
		revokeSometimes()
	}

	time.Sleep(expiry)
	random.Shuffle(len(undo), func(i, k int) { undo[i], undo[k] = undo[k], undo[i] })
	faults.All(undo...)()
}
