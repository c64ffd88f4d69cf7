package succession

import (
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

const (
	// silence is how long nothing may come from an origin before it counts as lost. It sends every second.
	silence = 4 * time.Second
	// maxLag is how far a complete copy may have been behind when the origin was last heard.
	maxLag = 5 * time.Second
	// maxUnheard bounds the time from a copy's last proof to the end of the lease. It covers the
	// lease and an election in the store. After a longer time, the origin has outlived our
	// connection to it.
	maxUnheard = 30 * time.Second
	// settling is how long after its start or a move a Keeper gives no reason, because connections
	// are still being made.
	settling = 15 * time.Second
	// moveEvery is the shortest time between two automatic moves of a tree.
	moveEvery = 10 * time.Minute
)

// An Opinion is what one receiver tells another about the origin. It holds durations, not timestamps, so the
// clocks need not agree.
type Opinion struct {
	Silent time.Duration // since the last byte
	Behind time.Duration // since its copy was known to be complete
	Fit    bool          // it would take over
}

func age(t time.Time) time.Duration {
	if t.IsZero() {
		return math.MaxInt64
	}
	return time.Since(t)
}

// Opinion returns the opinion of a server that would not take over.
func (e Evidence) Opinion() Opinion { return Opinion{Silent: age(e.Heard), Behind: age(e.Complete)} }

// Opinion returns this server's opinion of the claim's origin.
func (k *Keeper) Opinion(claim wire.Claim) Opinion {
	e, fit, _ := k.judge(claim)
	o := e.Opinion()
	o.Fit = fit
	return o
}

// A move is the record of a tree's last automatic move. The server that made it has signed it.
type move struct {
	Epoch uint64    `json:"epoch"`
	At    time.Time `json:"at"`
}

func (k *Keeper) moveKey() string { return k.prefix() + "moved" }

// observe takes a state of the store. A move that it has seen stays known, whatever the store says later.
func (k *Keeper) observe(session *cluster.Session, state store.State) {
	var m move
	if v := state.Find(k.moveKey()); len(v.Data) > 0 {
		if _, data, err := session.Verify(v.Key, v.Data); err != nil || json.Unmarshal(data, &m) != nil {
			m = move{}
		}
	}

	claim := k.Tree.Claim()

	k.mu.Lock()
	defer k.mu.Unlock()

	k.state = state
	if m.Epoch > k.last.Epoch && m.Epoch <= claim.Epoch+maxEpochStep {
		k.last = m
	}

	k.noteLease(claim)
}

// maxEpochStep is how far a recorded move may be ahead of our claim. It keeps a bad record from using up the epochs.
const maxEpochStep = 100

func (k *Keeper) noteLease(claim wire.Claim) {
	held := slices.ContainsFunc(store.Holders(k.state), func(h store.Holder) bool {
		return h.Name == k.leaseName() && string(h.Data) == claim.Origin
	})
	if held || k.state.Err != nil {
		k.free = time.Time{}
	} else if k.free.IsZero() || claim != k.claim {
		k.free = time.Now()
	}

	if claim != k.claim {
		k.claim = claim
		k.started = time.Now()
	}
}

// judge reports whether this server may take over, as far as it knows by itself. If not, the reason is empty as long as
// the origin seems to be alive.
func (k *Keeper) judge(claim wire.Claim) (e Evidence, fit bool, reason string) {
	e = k.Tree.Evidence(claim)

	k.mu.Lock()
	defer k.mu.Unlock()

	k.noteLease(claim)

	switch {
	case k.session == nil, claim.Origin == k.Self, age(e.Heard) < silence:
	case e.Complete.IsZero() && age(k.started) < settling:
	case k.state.Err != nil && age(e.Heard) < settling: // the origin may have been the store's leader
	case k.state.Err != nil:
		reason = store.ErrUnavailable.Error()
	case k.free.IsZero():
	case e.Unfit != "":
		reason = e.Unfit
	case e.Complete.IsZero():
		reason = fmt.Sprintf("%s has no proof from %s that its copy is complete", k.Self, claim.Origin)
	case e.Heard.Sub(e.Complete) > maxLag:
		reason = fmt.Sprintf("%s was %v behind", k.Self, e.Heard.Sub(e.Complete).Round(time.Second))
	case k.free.Sub(e.Complete) > maxUnheard:
		reason = fmt.Sprintf("%s may have run for %v without reaching %s",
			claim.Origin, k.free.Sub(e.Complete).Round(time.Second), k.Self)
	case k.session.Roster().Paused:
		reason = "the cluster is paused"
	case age(k.last.At).Abs() < moveEvery:
		reason = "the origin has moved by itself within the last 10 minutes"
	default:
		fit = true
	}

	return e, fit, reason
}
