package store

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
)

// A contender's entry has the key NAME/ID. Its value is markShared or markExclusive, and then the contender's data. The
// value of a claim is markClaim and then the entry's value, so Drover 0.4.0 skips it.
const (
	markShared    = 's'
	markExclusive = 'x'
	markClaim     = 'c'
)

// A Holder is one contender for a name: it has the name, or waits for it.
type Holder struct {
	Name, ID string
	Data     []byte
	Shared   bool
	Waiting  bool
	Claimed  bool    // it has a claim: see ClaimSuffix
	Lapsed   bool    // its lease has ended, and only its claim is left
	Token    int64   // see Held
	Key      string  // of its entry
	Version  Version // of its entry, or of its claim if it has lapsed
	Lease    LeaseID
}

// Holders returns the contenders among the keys of s, sorted by name and then by their place in the queue.
func Holders(s State) []Holder {
	var all []Holder
	for _, v := range s.Values {
		if h, ok := contenderAt(s, v); ok {
			all = append(all, h)
		}
	}

	slices.SortStableFunc(all, func(a, b Holder) int {
		return cmp.Or(cmp.Compare(a.Name, b.Name), cmp.Compare(a.Token, b.Token))
	})

	for i := 1; i < len(all); i++ {
		h := &all[i]
		before := all[i-1]
		if h.Name == before.Name {
			h.Waiting = before.Waiting || !before.Shared || !h.Shared
		}
	}

	return all
}

// contenderAt returns the contender for which v stands: v is its entry, or its claim if the entry is gone.
func contenderAt(s State, v Value) (_ Holder, ok bool) {
	key, isClaim := strings.CutSuffix(v.Key, ClaimSuffix)
	name, id, found := strings.CutLast(key, "/")
	if !found {
		return Holder{}, false
	}

	h := Holder{Name: name, ID: id, Token: int64(v.Created), Key: key, Version: v.Version, Lease: v.Lease}

	// A holder that has rejoined has a newer entry, so the claim decides its place.
	if claim := s.Find(key + ClaimSuffix); claim.Version != 0 {
		h.Claimed = true
		h.Token = int64(claim.Created)
	}

	value := v.Data
	if isClaim {
		value = bytes.TrimPrefix(value, []byte{markClaim})
	}

	hasMark := len(value) > 0 && (value[0] == markShared || value[0] == markExclusive)
	if hasMark {
		h.Shared = value[0] == markShared
		h.Data = value[1:]
	}

	// A damaged claim counts too, or nothing would ever delete it.
	if isClaim {
		h.Lapsed = s.Find(key).Version == 0
		return h, h.Lapsed
	}

	return h, hasMark
}

// queueOf returns the contenders for one name, in order.
func queueOf(s State, name string) []Holder {
	return slices.DeleteFunc(Holders(s), func(h Holder) bool { return h.Name != name })
}

// blocker returns the nearest contender that must leave before the one at place has the name. That one must be waiting.
// Each waits for its own blocker, so a release wakes few.
func blocker(queue []Holder, place int) Holder {
	i := place - 1
	for i > 0 && queue[place].Shared && queue[i].Shared {
		i--
	}
	return queue[i]
}
