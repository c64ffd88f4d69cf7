package signed

import (
	"bytes"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
)

// Directors maps the IDs of directors to their signing keys.
type Directors map[string]ed25519.PublicKey

// Equal reports whether both have the same IDs and keys.
func (d Directors) Equal(other Directors) bool {
	return maps.EqualFunc(d, other, func(a, b ed25519.PublicKey) bool { return bytes.Equal(a, b) })
}

// A Handover records a change of the directors. One of the previous directors signs it.
type Handover struct {
	Directors Directors `json:"directors"`
	Roster    string    `json:"roster"` // the hash of the payload that made the change
	By        string    `json:"by"`
	Signature []byte    `json:"signature"`
}

// A Succession is all handovers since the cluster was founded. With it, a machine that was away can verify a roster
// from a director that it has never heard of.
type Succession []Handover

// Directors returns the current directors.
func (s Succession) Directors() Directors {
	if len(s) == 0 {
		return nil
	}
	return s[len(s)-1].Directors
}

// Extend returns s with a handover to directors, unless they are the current ones. roster is the new payload.
func (s Succession) Extend(key ed25519.PrivateKey, by string, directors Directors, roster []byte) Succession {
	if directors.Equal(s.Directors()) {
		return s
	}
	h := Handover{Directors: directors, Roster: Hash(roster), By: by}
	h.Signature = ed25519.Sign(key, s.message(h))
	return append(slices.Clip(s), h)
}

// message returns what is signed to append h to s.
func (s Succession) message(h Handover) []byte {
	var previous []byte
	if len(s) > 0 {
		previous = s[len(s)-1].Signature
	}

	m := fmt.Appendf(nil, "drover handover\x00%x %q %q", previous, h.Roster, h.By)
	for _, id := range slices.Sorted(maps.Keys(h.Directors)) {
		m = fmt.Appendf(m, " %q %x", id, []byte(h.Directors[id]))
	}

	return m
}

// Shared returns how many handovers at the start of s and other are the same.
func (s Succession) Shared(other Succession) int {
	n := 0
	for n < min(len(s), len(other)) && bytes.Equal(s[n].Signature, other[n].Signature) &&
		bytes.Equal(s[:n].message(s[n]), other[:n].message(other[n])) {
		n++
	}
	return n
}

// VerifyRoster checks that v comes from directors who descend from the trusted ones. Signatures of the revoked count
// only in the handovers that are trusted already.
func VerifyRoster(v Version, trusted Succession, revoked []string) error {
	s := v.Succession
	shared := s.Shared(trusted)
	if shared == 0 {
		return errors.New("it has another founder")
	}

	for i := shared; i < len(s); i++ {
		key := s[i-1].Directors[s[i].By]
		if len(key) != ed25519.PublicKeySize ||
			slices.Contains(revoked, s[i].By) ||
			!ed25519.Verify(key, s[:i].message(s[i]), s[i].Signature) {
			return errors.New("no director has signed its list of directors")
		}
	}

	key := s.Directors()[v.By]
	if last := s[len(s)-1]; len(s) > shared && last.By == v.By && last.Roster == Hash(v.Payload) {
		key = s[len(s)-2].Directors[v.By] // a director may sign its own removal
	}

	if slices.Contains(revoked, v.By) || !v.SignedBy(key) {
		return errors.New("no director has signed it")
	}

	return nil
}
