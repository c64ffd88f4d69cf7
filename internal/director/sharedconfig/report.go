package sharedconfig

import (
	"context"
	"crypto/aes"
	"crypto/cipher"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

const (
	reportPrefix = "config/report/"
	// awayAfter is the lifetime of a report's lease. A director without a report is away.
	awayAfter = 10 * time.Second
)

// The states of a director; see configfile.DirectorState.
const (
	inForce = "in_force"
	behind  = "behind"
	refused = "refused"
	edited  = "edited"
	away    = "away"
	own     = "own"
)

// A report is what a director says about its file. It names the random IDs of what it is about, so it can't be replayed
// for another change.
type report struct {
	Revision string `json:"revision"` // what State is about
	Logged   int    `json:"logged"`   // the last entry of the log that the director has acted on
	State    string `json:"state"`
	Reason   string `json:"reason,omitempty"`
	Answer   answer `json:"answer,omitzero"`
}

// An answer is a director's verdict on a proposal.
type answer struct {
	Proposal string `json:"proposal"`
	Refusal  string `json:"refusal,omitempty"`
	Status   int    `json:"status,omitempty"` // of HTTP, with Refusal
	ID       string `json:"id,omitempty"`     // the director's "@ID"
	Text     []byte `json:"text,omitempty"`   // its file, if the proposal collects files
}

// An envelope is the statement that carries a report. The report is encrypted with the record's key, because files and
// their errors hold passwords.
type envelope struct {
	Serial int64  `json:"serial"` // grows with each report of a director
	Sealed []byte `json:"sealed,omitempty"`
}

func sealer(key []byte) (cipher.AEAD, error) {
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	return cipher.NewGCMWithRandomNonce(block)
}

// open returns the report, or the zero report if its director has not seen this key yet.
func (e *envelope) open(key []byte) (r report) {
	aead, err := sealer(key)
	if err != nil {
		return report{}
	}

	if data, err := aead.Open(nil, nil, e.Sealed, nil); err != nil || unpack(data, &r) != nil {
		return report{}
	}

	return r
}

// envelopes returns the statements in the store that directors have signed for their own keys, by machine ID.
func envelopes(s *cluster.Session, state store.State) map[string]envelope {
	all := map[string]envelope{}
	for _, m := range directors(s) {
		v := state.Find(reportPrefix + m.ID)
		signer, data, err := s.Verify(v.Key, v.Data)
		var e envelope
		if err == nil && signer.ID == m.ID && json.Unmarshal(data, &e) == nil {
			all[m.ID] = e
		}
	}

	return all
}

func directors(s *cluster.Session) []cluster.Machine {
	roster := s.Roster()
	return roster.With(cluster.Director)
}

// A publisher keeps this director's report in the store.
type publisher struct {
	session *cluster.Session
	lease   *store.Lease
	serial  int64
	sent    report
	at      time.Time
	key     []byte
}

// publish stores the report if it has changed, or if the store has lost it. stored is the serial that the store shows.
func (p *publisher) publish(ctx context.Context, r *report, key []byte, stored int64) error {
	if p.lease != nil {
		select {
		case <-p.lease.Lost():
			p.lease = nil
		default:
		}
	}

	shown := stored == p.serial || time.Since(p.at) < 2*time.Second // the watch takes a moment
	if p.lease != nil && shown && slices.Equal(key, p.key) && reflect.DeepEqual(*r, p.sent) {
		return nil
	}

	e := envelope{Serial: max(p.serial+1, time.Now().UnixNano())}
	if aead, err := sealer(key); err == nil { // there is no key before the first proposal
		data, err := pack(r)
		if err != nil {
			return err
		}
		e.Sealed = aead.Seal(nil, nil, data, nil)
	}

	data, err := json.Marshal(e)
	if err == nil && p.lease == nil {
		p.lease, err = p.session.Store().Grant(ctx, awayAfter)
	}
	if err != nil {
		return err
	}

	name := reportPrefix + p.session.Self().ID
	_, err = p.session.Store().Commit(ctx, store.Txn{
		Put:   map[string][]byte{name: p.session.Sign(name, data)},
		Lease: p.lease.ID(),
	})
	switch {
	case err == nil:
		p.serial = e.Serial
		p.sent = *r
		p.at = time.Now()
		p.key = key
	case errors.Is(err, store.ErrLeaseLost):
		p.lease.Detach()
		p.lease = nil
	}

	return err
}

// withdraw removes the report, so that the other directors don't wait for this one.
func (p *publisher) withdraw(ctx context.Context) {
	if p.lease != nil {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), time.Second)
		defer cancel()
		_ = p.lease.Revoke(ctx) // or else it expires
	}
}
