package secrets

import (
	"cmp"
	"context"
	"slices"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

// maxOffers bounds the signatures that a director checks at a time.
const maxOffers = 32

// offer shows the directors a file that only this machine may have. It is a statement, encrypted for them.
func (k kind) offer(ctx context.Context, s *cluster.Session, text string) error {
	key := prefix + k.name + "/" + s.Self().ID
	old, err := s.Store().Get(ctx, key)
	if err != nil {
		return err
	}

	if m, _, err := s.Verify(key, old.Data); err == nil && m.ID == s.Self().ID {
		return nil
	}

	sealed, err := cluster.Encrypt([]byte(text), s.Roster().With(cluster.Director)...)
	if err == nil {
		_, err = store.Put(ctx, s.Store(), key, s.Sign(key, sealed), old.Version)
	}

	return err
}

// takeOffers publishes, for each secret that the cluster lacks, the oldest offer from a machine that may make it. It
// deletes the offers that it has looked at; a machine repeats its offer while the cluster lacks the secret.
func takeOffers(ctx context.Context, s *cluster.Session) error {
	state, err := s.Store().List(ctx, prefix)
	if err != nil {
		return err
	}

	offers := slices.SortedFunc(slices.Values(state.Values), func(a, b store.Value) int {
		return cmp.Compare(a.Created, b.Created)
	})
	for _, offer := range offers[:min(len(offers), maxOffers)] {
		if err := takeOffer(ctx, s, offer); err != nil {
			return err
		}
		if err := store.Delete(ctx, s.Store(), offer.Key, offer.Version); err != nil {
			return err
		}
	}

	return nil
}

// takeOffer ignores an offer that is not valid.
func takeOffer(ctx context.Context, s *cluster.Session, offer store.Value) error {
	m, sealed, invalid := s.Verify(offer.Key, offer.Data)
	at := slices.IndexFunc(kinds, func(k kind) bool { return offer.Key == prefix+k.name+"/"+m.ID && has(m, k.makers) })
	if invalid != nil || at < 0 {
		return nil
	}

	k := kinds[at]
	text, invalid := s.Decrypt(sealed)
	old, err := k.stored(s)
	if err != nil || old.exists() || invalid != nil || k.validate(string(text)) != nil {
		return err
	}

	return k.publish(ctx, s, old, string(text))
}
