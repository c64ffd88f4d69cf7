package dns

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/discovery"
)

// feed passes an answer with a server for each letter, and returns the letters of the result. "*"
// follows if it has samples.
func feed(s *samples, now time.Time, letters string) string {
	var l discovery.Listing
	for _, c := range []byte(letters) {
		l.Servers = append(l.Servers, discovery.Server{Address: netip.AddrFrom4([4]byte{192, 0, 2, c})})
	}

	l = s.complete(l, now, time.Minute)
	var got []byte
	for _, server := range l.Servers {
		got = append(got, server.Address.As4()[3])
	}

	slices.Sort(got)
	if l.Sampled {
		got = append(got, '*')
	}

	return string(got)
}

func TestSamples(t *testing.T) {
	for _, row := range []struct {
		name, answers string
		pause         time.Duration
		want          string
	}{
		{"a replacement", "ab bc cd de", time.Minute, "de"},
		{"a rollback", "ab cd ab", time.Minute, "ab"},
		{"a server flaps", "abc ab abc ab abc ab", time.Minute, "ab"},
		{"samples", "ab bc ac ab", 0, "abc*"},
		{"an empty answer ends them", "ab bc ac ab - ab", 0, "ab"},
		{"a cache repeats one", "ab bc ac ab" + strings.Repeat(" ab", 50), time.Second, "abc*"},
		{"the list may be whole", "ab bc ac ab" + strings.Repeat(" ab", window-1), time.Minute, "abc*"},
		{"the list is whole", "ab bc ac ab" + strings.Repeat(" ab", window), time.Minute, "ab"},
		{"one may have gone", "az" + strings.Repeat(" ab bc ac", 6) + " ab", 0, "abcz*"},
		{"one has gone", "az" + strings.Repeat(" ab bc ac", 6) + " ab bc", 0, "abc*"},
		{"one went long before", "az" + strings.Repeat(" ab", window) + " bc ac ab", time.Minute, "abc*"},
	} {
		var s samples
		got := ""
		now := time.Unix(1e9, 0)
		for answer := range strings.FieldsSeq(row.answers) {
			got = feed(&s, now, strings.Trim(answer, "-"))
			now = now.Add(row.pause)
		}

		if got != row.want {
			t.Errorf("%s: got %q, want %q", row.name, got, row.want)
		}
	}
}

func TestEightOfMany(t *testing.T) {
	const all = "abcdefghijklmnopqrstuvwxyz"
	var s samples
	random := rand.New(rand.NewPCG(1, 2))
	letters := []byte(all)
	last := map[byte]int{}
	for i := range 500 {
		random.Shuffle(len(letters), func(a, b int) { letters[a], letters[b] = letters[b], letters[a] })
		got := feed(&s, time.Time{}, string(letters[:8]))

		for _, c := range letters[:8] {
			last[c] = i
		}

		for _, c := range letters { // by chance, a server can miss too many turns
			if i > 30 && i-last[c] < window*len(all)/8 && !strings.Contains(got, string(c)) {
				t.Fatalf("answer %d: got %q, without %c", i, got, c)
			}
		}
	}
}
