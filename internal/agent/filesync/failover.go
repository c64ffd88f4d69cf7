package filesync

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"sync"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/filesync/succession"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/config/keyword"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

func readFailover(l *keyword.Line) (bool, error) {
	text, err := l.Text()
	if err == nil && text != "auto" && text != "manual" {
		err = errors.New("expected auto or manual")
	}
	return text == "auto", err
}

// A proof comes with the origin's canary if all changes that are older than Age have arrived.
type proof struct {
	Age time.Duration
	Set bool // gob leaves out a struct of zeros
}

// peerProgress holds when a peer last sent data, and when our copy was last complete.
type peerProgress struct {
	received time.Time
	claim    replica.Claim // under which the peer, as the origin, has given its last proof
	complete time.Time
}

// A listener notes when a peer's bytes arrive, so that a long transfer counts as a sign of life.
type listener struct {
	io.Reader
	link *link // nil until the peer is known
}

func (r *listener) Read(p []byte) (int, error) {
	n, err := r.Reader.Read(p)
	if l := r.link; n > 0 && l != nil {
		l.update(func() { l.progress.received = time.Now() })
	}
	return n, err
}

// prove returns the proof that the peer has all changes from before the canary. An origin without a lease gives none,
// since its receivers couldn't tell when it has died.
func (s *sender) prove(canary time.Time) proof {
	if k := s.tree.keeper; k == nil || !k.Active() || s.tree.replica.Status().Unchecked != "" {
		return proof{}
	}
	return proof{time.Since(canary), true}
}

func (s *peerSession) takeProof(from replica.Sender, p proof) {
	if p.Set && from.Name == from.Claim.Origin {
		s.link.update(func() {
			s.link.progress.claim = from.Claim
			s.link.progress.complete = time.Now().Add(-p.Age)
		})
	}
}

func (t *tree) newKeeper() *succession.Keeper {
	o := succession.Options{Name: t.Name, Self: t.self, Tree: successionTree{t}}
	for _, s := range t.servers {
		o.Servers = append(o.Servers, s.Name)
	}

	o.Waits = func(reason string) {
		t.emit("WAITING", slog.LevelWarn, "the origin stays %s: %s", t.claim().Origin, reason)
	}
	return succession.New(o)
}

// keep runs the tree's keeper whenever this machine is in a cluster.
func (t *tree) keep(ctx context.Context) {
	for pause := time.Duration(0); sleep.For(ctx, pause) == nil; pause = time.Second {
		session, err := cluster.OpenAtHome(cluster.Folder(os.Getenv))
		if errors.Is(err, cluster.ErrNotMember) {
			err = errors.New(t.self + " is in no cluster")
		}

		t.noCluster.Store(&err)
		if err == nil {
			t.keeper.Run(ctx, session)
			session.Close()
		}
	}
}

// failoverStatus returns why the origin can't move by itself, or "".
func (t *tree) failoverStatus() string {
	if err := t.noCluster.Load(); err != nil && *err != nil {
		return (*err).Error()
	} else if t.keeper != nil {
		return t.keeper.Reason()
	}
	return ""
}

func (t *tree) opinion(claim replica.Claim) succession.Opinion {
	if t.keeper == nil {
		return successionTree{t}.Evidence(claim).Opinion()
	}
	return t.keeper.Opinion(claim)
}

// A successionTree adapts a tree to succession.Tree.
type successionTree struct{ *tree }

func (t successionTree) Claim() replica.Claim { return t.claim() }

func (t successionTree) Succeed(from replica.Claim, epoch uint64) error {
	return t.replica.Succeed(from, epoch)
}

func (t successionTree) Evidence(claim replica.Claim) (e succession.Evidence) {
	if l, err := t.link(claim.Origin); err == nil {
		l.update(func() {
			e.Heard = l.progress.received
			if l.progress.claim == claim {
				e.Complete = l.progress.complete
			}
		})
	}

	e.Unfit = t.replica.Unfit(t.self, t.replica.Status())
	return e
}

// How long Poll waits. The origin has been silent already, and a dead one never answers.
const (
	originTimeout   = 2 * time.Second
	receiverTimeout = 10 * time.Second
)

func (t successionTree) Poll(ctx context.Context, claim replica.Claim) map[string]succession.Opinion {
	var asking sync.WaitGroup
	var mu sync.Mutex // protects opinions
	opinions := map[string]succession.Opinion{}
	for _, l := range t.links {
		asking.Go(func() {
			if o, err := l.fetchOpinion(ctx, claim); err == nil {
				mu.Lock()
				defer mu.Unlock()
				opinions[l.Name] = o
			}
		})
	}

	asking.Wait()
	return opinions
}

// fetchOpinion asks a receiver about the origin. Of the origin itself it needs only the greeting.
func (l *link) fetchOpinion(ctx context.Context, claim replica.Claim) (o succession.Opinion, err error) {
	timeout := receiverTimeout
	if l.Name == claim.Origin {
		timeout = originTimeout
	}

	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	c, err := l.dial(ctx, false)
	if err != nil {
		return o, err
	}
	defer c.Close()

	if l.Name == claim.Origin {
		return o, nil
	}

	r, err := c.roundTrip(request{Op: opOpinion, Claim: claim})
	return r.Opinion, err
}
