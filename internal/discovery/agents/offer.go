// Package agents is the registry in which the machines of Drover's cluster offer themselves.
//
// An offer is a statement that the machine signs. It has no address: that comes from the signed
// roster. A director keeps each machine's newest offer on disk, so a store that loses, forges or
// replays values adds no stranger and removes no server.
package agents

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// MaxNames is the most names that one machine may offer.
const MaxNames = 64

const (
	prefix       = "discover/"
	maxOfferSize = 16 << 10
)

// An Offer is all that one machine offers. One without names withdraws the earlier ones.
type Offer struct {
	Serial uint64               `json:"serial"` // grows with each offer; the highest counts
	Run    uint64               `json:"run"`    // the first Serial since the agent started
	Names  map[string]time.Time `json:"names"`  // each with the time since which it is offered
	Away   bool                 `json:"away,omitempty"`
	At     time.Time            `json:"at"`
}

// Key returns the store's key for a machine's offer.
func Key(machineID string) string { return prefix + machineID }

// MayOffer reports whether a machine has a role that serves clients.
func MayOffer(m cluster.Machine) bool { return m.Has(cluster.Server) || m.Has(cluster.Proxy) }

// Publish signs an offer and writes it to the store. It returns the version of the machine's key.
func Publish(ctx context.Context, session *cluster.Session, o Offer) (store.Version, error) {
	data, err := json.Marshal(o)
	if err != nil {
		return 0, err
	}

	key := Key(session.Self().ID)
	after, err := session.Store().Commit(ctx, store.Txn{Put: map[string][]byte{key: session.Sign(key, data)}})
	if err != nil {
		return 0, fmt.Errorf("write the offer: %w", err)
	}

	return after.Version, nil
}

var errNoOffer = errors.New("not an offer of the machine that the key names")

// verify returns the offer in a value of the store, and the machine that has signed it.
func verify(session *cluster.Session, v store.Value) (m cluster.Machine, o Offer, err error) {
	if len(v.Data) > maxOfferSize {
		return m, o, errNoOffer
	}

	m, data, err := session.Verify(v.Key, v.Data)
	if err == nil {
		err = json.Unmarshal(data, &o)
	}
	if err == nil && (v.Key != Key(m.ID) || len(o.Names) > MaxNames) {
		err = errNoOffer
	}

	return m, o, err
}
