package replica

import (
	"errors"
	"fmt"
	"log/slog"

	"github.com/drover-lvs/drover/internal/agent/wire"
)

// A Claim says which server is a tree's origin, the server on which its files are edited. The epoch grows each time the
// origin moves, and the claim with the higher epoch wins.
type Claim = wire.Claim

// A Sender is a peer's name, with the peer's Claim about which server is the origin.
type Sender struct {
	Name  string
	Claim Claim
}

func (s Sender) isOrigin() bool { return s.Name == s.Claim.Origin }

// claim returns the stored Claim, which names the tree's origin: the server on which files are
// edited. Until two servers have agreed on a claim, it returns the origin from the configuration,
// with epoch 1.
func (r *Replica) claim() Claim {
	if r.state.Claim.Epoch == 0 {
		return Claim{Epoch: 1, Origin: r.rules.Origin}
	}
	return r.state.Claim
}

func (r *Replica) isOrigin() bool { return r.claim().Origin == r.self }

// sends reports whether changes made here go to the other servers.
func (r *Replica) sends() bool { return r.rules.Merge || r.isOrigin() }

// deletes reports whether deletions made here go to the other servers.
func (r *Replica) deletes() bool { return r.rules.Shared || r.isOrigin() }

// NotOrigin returns the error for a command that only the origin can run.
func (r *Replica) NotOrigin() error {
	return fmt.Errorf("%s is not the origin of %s: run this on %s", r.self, r.rules.Name, r.Status().Origin)
}

// Meet compares a peer's Claim about which server is the tree's origin with ours, and adopts it if
// its epoch is higher. It returns an error if the two claims name different origins in the same
// epoch.
func (r *Replica) Meet(other Sender) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	switch ours := r.claim(); {
	case other.Claim == r.state.Claim || other.Claim.Epoch < ours.Epoch:
		return nil
	case other.Claim.Epoch == ours.Epoch && other.Claim != ours:
		return fmt.Errorf("two origins in epoch %d: %s follows %s, and %s follows %s. On the right one, run drover files move-origin --force",
			ours.Epoch, r.self, ours.Origin, other.Name, other.Claim.Origin)
	}

	if err := r.noteDeposed(other.Claim); err != nil {
		return err
	}

	return r.setClaim(other.Claim)
}

// admit returns an error unless the sender agrees with us on which server is the tree's origin, and
// in which epoch. Call it before applying any change from a peer, and keep the replica locked from
// the call until the change is done.
func (r *Replica) admit(from Sender) error {
	if ours := r.claim(); from.Claim != ours {
		return fmt.Errorf("%s sent epoch %d, but the origin is %s in epoch %d",
			from.Name, from.Claim.Epoch, ours.Origin, ours.Epoch)
	}
	return nil
}

func (r *Replica) setClaim(c Claim) error {
	if err := r.ctx.Err(); err != nil {
		return err
	}

	if c == r.claim() {
		return r.store(func(s *state) { s.Claim = c })
	}

	defer r.publish()

	if err := r.store(func(s *state) {
		s.Claim = c
		s.Paused = s.Paused && (r.rules.Shared || c.Origin == r.self)
		s.Deposed = s.Deposed && c.Origin != r.self
	}); err != nil {
		return err
	}

	r.caughtUp = false

	v := &visit{Replica: r} // judge does not touch the disk
	for _, n := range r.drift {
		n.heal = false
		v.judge(n)
	}

	v.finish()
	r.emit("ORIGIN", slog.LevelWarn, "the origin is now %s, in epoch %d", c.Origin, c.Epoch)
	return nil
}

// ErrBusy says that HandOver refused to move the origin, because the tree changed after it was compared with
// the peer's copy.
var ErrBusy = errors.New("the tree keeps changing: stop what writes to it, and try again")

// Generation returns a counter that grows whenever this server has changed records to send.
func (r *Replica) Generation() uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.generation
}

// HandOver makes the named server the tree's origin, where files are edited, in place of this server. It
// returns ErrBusy if local changes are not yet recorded. Unless all servers send changes (Merge), it also
// returns ErrBusy if the tree has changed since Generation returned the given value. Storing the new Claim
// completes the move: the peers learn of it when they next talk to us.
func (r *Replica) HandOver(to string, generation uint64) error {
	return r.visit(func(v *visit) error {
		if !v.isOrigin() {
			return v.NotOrigin()
		}

		v.scan()
		treeChanged := len(v.changed) > 0 || v.generation != generation
		if len(v.drift) > 0 || !v.rules.Merge && treeChanged {
			return ErrBusy
		}

		return v.setClaim(Claim{Epoch: v.claim().Epoch + 1, Origin: to})
	})
}

// Seize makes this server the tree's origin, where files are edited, without asking the current
// origin or comparing files.
func (r *Replica) Seize() error {
	return r.visit(func(v *visit) error { return v.setClaim(Claim{Epoch: v.claim().Epoch + 1, Origin: v.self}) })
}
