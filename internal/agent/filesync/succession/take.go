package succession

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/sys/sleep"
)

// takeOver makes this server the origin if the other receivers agree. It returns why it has not, or "" if it has, or if
// another server is about to.
func (k *Keeper) takeOver(ctx context.Context, session *cluster.Session, claim wire.Claim) (reason string) {
	next, skipped, reason := k.poll(ctx, claim)
	// The store's news reaches the servers at different moments, so one that comes before us may be about to be fit.
	if next == k.Self && skipped && sleep.For(ctx, storeSkew) == nil {
		next, _, reason = k.poll(ctx, claim)
	}
	if next != k.Self {
		return reason
	}

	var busy *store.BusyError
	if err := k.move(ctx, session, claim); err != nil && !errors.As(err, &busy) && k.Tree.Claim() == claim {
		return err.Error()
	}

	return ""
}

// poll asks the servers, and returns their successor. skipped reports whether a server that comes
// before this one has answered.
func (k *Keeper) poll(ctx context.Context, claim wire.Claim) (next string, skipped bool, reason string) {
	own := k.Opinion(claim) // as old as the answers
	opinions := k.Tree.Poll(ctx, claim)
	opinions[k.Self] = own
	next, reason = successor(k.Servers, claim.Origin, opinions)

	first := slices.IndexFunc(k.Servers, func(name string) bool {
		_, answers := opinions[name]
		return answers
	})

	return next, first >= 0 && k.Servers[first] != k.Self, reason
}

// successor returns the first of the servers that may follow the origin, or else why none may. The
// result is the same on all servers that have the same opinions.
func successor(servers []string, origin string, opinions map[string]Opinion) (next, reason string) {
	if _, answers := opinions[origin]; answers {
		return "", origin + " answers, but sends nothing"
	}

	receivers := 0
	silent := age(time.Time{})
	for _, name := range servers {
		if name == origin {
			continue
		}

		receivers++
		if o, answers := opinions[name]; answers && o.Silent < silence {
			return "", name + " still hears " + origin
		} else if answers {
			silent = min(silent, o.Silent)
		}
	}

	if 2*len(opinions) <= receivers {
		return "", fmt.Sprintf("only %d of %d receivers can be asked", len(opinions), receivers)
	}

	for _, name := range servers {
		if o := opinions[name]; o.Fit && o.Behind-silent <= maxLag {
			return name, ""
		}
	}

	return "", "another server has heard more from " + origin + ", and can't take over"
}

// move takes the lease, records the move, and claims the origin.
func (k *Keeper) move(ctx context.Context, session *cluster.Session, claim wire.Claim) error {
	s := session.Store()
	lease, err := s.Grant(ctx, leaseTime)
	if err != nil {
		return err
	}
	defer lease.Revoke(ctx) //nolint:errcheck // else it expires

	held, err := store.Hold(ctx, s, lease, k.leaseName(), store.HoldOptions{Data: []byte(k.Self), NoWait: true})
	if err != nil {
		return err
	}

	if _, fit, _ := k.judge(claim); !fit { // the next look says why
		return nil
	}

	k.mu.Lock()

	// Two epochs on, because the origin may have handed over to a server that never heard of it.
	m := move{max(claim.Epoch+2, k.last.Epoch+1), time.Now()}
	seen := k.state.Find(k.moveKey()).Version
	k.mu.Unlock()

	data, _ := json.Marshal(m) // a number and a time
	_, err = s.Commit(ctx, store.Txn{
		If:  map[string]store.Version{held.Key: held.Version, k.moveKey(): seen},
		Put: map[string][]byte{k.moveKey(): session.Sign(k.moveKey(), data)},
	})
	if err != nil {
		return fmt.Errorf("record the move: %w", err)
	}

	return k.Tree.Succeed(claim, m.Epoch)
}
