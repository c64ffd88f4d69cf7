package files

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

var (
	runs      = flag.Int("runs", 1, "how many runs TestFaults makes")
	firstSeed = flag.Int("seed", 1, "the seed of the first run of TestFaults; the others follow it")
)

// A trial is one run: a cluster, and a folder "model" that gets the same changes and no faults.
type trial struct {
	*Cluster
	*rand.Rand
	merge  bool
	origin *Server
	skew   time.Duration // of the clock that stamps new files
	made   int
}

// A fault strikes a server while changes are on their way, and returns its repair.
var faults = []struct {
	name   string
	strike func(*trial, *Server) (repair func())
}{
	{"kill -9 of the origin", func(r *trial, _ *Server) func() { return r.kill(r.origin) }},
	{"kill -9 of a receiver", func(r *trial, _ *Server) func() { return r.kill(r.other(r.origin)) }},
	{"kill -9 of sshd", func(_ *trial, s *Server) func() { s.sshd.Stop(); return s.startSSH }},
	{"kill -9 of rsync", (*trial).killRsync},
	{"kill -9 in move-origin", (*trial).killMove},
	{"network cut one way", func(r *trial, s *Server) func() { return cut(s, r.other(s)) }},
	{"network cut both ways", func(r *trial, s *Server) func() {
		other := r.other(s)
		there, back := cut(s, other), cut(other, s)
		return func() {
			there()
			back()
		}
	}},
	{"disk full", func(r *trial, s *Server) func() {
		s.Run(fmt.Sprintf("cat /dev/zero > ballast || truncate -s -%dK ballast", r.IntN(2)*r.IntN(400)))
		r.change(s)
		if s == r.origin {
			r.both(s, "rm -f d0/f*") // that needs no room
		}

		r.moment(time.Second)
		s.Run("rm ballast")
		return func() {}
	}},
	{"file times a year off", func(r *trial, _ *Server) func() {
		r.skew = time.Duration(2*r.IntN(2)-1) * 365 * 24 * time.Hour
		return func() { r.skew = 0 }
	}},
}

// TestFaults checks after each fault that all servers are the same, and that they have exactly the
// model's files. The seed fixes changes, faults and delays; what the agents are doing at that
// moment still varies.
func TestFaults(t *testing.T) {
	t.Parallel()

	for seed := *firstSeed; seed < *firstSeed+*runs; seed++ {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()

			r := &trial{Rand: rand.New(rand.NewPCG(uint64(seed), 0)), merge: seed%2 == 0}

			// By default the trash gets a tenth of these small disks, and deletions wait when it is full.
			r.Cluster = New(t, 2+r.IntN(2), "max_delete 100%",
				"trash_size 16M", []string{"shared", "", "merge", ""}[seed%4])
			r.origin = r.Servers[0]

			for _, s := range r.Servers {
				r.disk(s.Home, "32m")
			}

			r.origin.Run("mkdir site ../model")
			r.both(r.origin, "echo home > index.html")
			r.Start()
			r.Same()

			for i := range 2 {
				fault := faults[(2*seed+i)%len(faults)]
				t.Log(fault.name)
				r.change(nil)
				r.moment(60 * time.Millisecond)

				repair := fault.strike(r, r.Servers[r.IntN(len(r.Servers))])
				r.change(nil)
				r.moment(500 * time.Millisecond)
				repair()
				r.Same()
				r.origin.Run(`echo "[$(rsync -rlnc --delete -i ../model/ site/)]"`, "[]")
			}
		})
	}
}

func (r *trial) moment(within time.Duration) { time.Sleep(time.Duration(r.Int64N(int64(within)))) }

func (r *trial) other(than *Server) *Server {
	for {
		if s := r.Servers[r.IntN(len(r.Servers))]; s != than {
			return s
		}
	}
}

func (r *trial) kill(s *Server) func() {
	s.StopAgent(unix.SIGKILL)
	return s.StartAgent
}

func cut(from, to *Server) func() {
	from.Run("ip route add blackhole " + to.Addr.String())
	return func() { from.Run("ip route del blackhole " + to.Addr.String()) }
}

// killRsync makes changes until it catches a child of the server's agent.
func (r *trial) killRsync(s *Server) func() {
	for i := 0; ; i++ {
		r.both(r.origin, fmt.Sprintf("seq %d 30000 > bait", i))

		for range 100 {
			if killChild(s.agent.Process.Pid) {
				return func() {}
			}
			time.Sleep(time.Millisecond)
		}
	}
}

func killChild(parent int) bool {
	lists, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*/children", parent))
	for _, list := range lists {
		var pid int
		text, _ := os.ReadFile(list)
		if _, err := fmt.Sscan(string(text), &pid); err != nil {
			continue
		}

		child, _ := os.FindProcess(pid) // holds a pidfd, so the check below stays true
		status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
		if strings.Contains(string(status), fmt.Sprintf("PPid:\t%d\n", parent)) {
			return child.Kill() == nil
		}
	}

	return false
}

// killMove kills the old or the new origin during a move. Afterwards all must agree on one of them.
func (r *trial) killMove(*Server) func() {
	old := r.origin
	next := r.other(r.origin)
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = old.Try("drover files move-origin site " + next.Name) // it may fail or not
	}()

	r.moment(600 * time.Millisecond)
	restart := r.kill([]*Server{old, next}[r.IntN(2)])
	<-ended
	restart()

	claim := old.Status().Claim
	for _, s := range r.Servers {
		s.Await("drover files status", fmt.Sprintf("origin %s, epoch %d", claim.Origin, claim.Epoch))
	}

	r.t.Logf("the move ended in epoch %d", claim.Epoch)
	if claim.Origin == next.Name {
		r.origin = next
	}

	return func() {}
}
