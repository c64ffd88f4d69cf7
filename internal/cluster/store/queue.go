package store

import (
	"cmp"
	"slices"
	"strings"
)

// A contender's key is NAME/ID. Its value is one of these letters, followed by the contender's data.
const (
	markShared    = 's'
	markExclusive = 'x'
)

// A Holder is one contender for a name: it has the name, or waits for it.
type Holder struct {
	Name, ID string
	Data     []byte
	Shared   bool
	Waiting  bool
	Token    int64 // see Held
	Key      string
	Version  Version
	Lease    LeaseID
}

// Holders returns the contenders among the keys of s, sorted by name and then by their place in the queue.
func Holders(s State) []Holder {
	var all []Holder
	for _, v := range s.Values {
		slash := strings.LastIndexByte(v.Key, '/')
		hasMark := len(v.Data) > 0 && (v.Data[0] == markShared || v.Data[0] == markExclusive)
		if slash < 0 || !hasMark {
			continue
		}

		all = append(all, Holder{
			Name:    v.Key[:slash],
			ID:      v.Key[slash+1:],
			Data:    v.Data[1:],
			Shared:  v.Data[0] == markShared,
			Token:   int64(v.Created),
			Key:     v.Key,
			Version: v.Version,
			Lease:   v.Lease,
		})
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
