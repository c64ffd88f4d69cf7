package arbiter

import (
	"bytes"
	"crypto/ed25519"
	"fmt"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
)

func TestTally(t *testing.T) {
	type result struct{ Carried, Defeated bool }

	// Each letter is an arbiter's vote. The first arbiter breaks a tie.
	votes := map[rune]Motion{'y': {first, Alone}, 'n': {first, Replace}, 'o': {first, Open}, '>': {Term{8, 0}, Open}}
	for _, row := range []struct {
		name, votes string
		want        result
	}{
		{"no arbiters", "", result{Defeated: true}},
		{"the only one", "y", result{Carried: true}},
		{"two of three", "nyy", result{Carried: true}},
		{"one is silent", "yn-", result{}},
		{"one is undecided", "yno", result{}},
		{"one is in a later term", "yn>", result{Defeated: true}},
		{"half with the first", "ynny", result{Carried: true}},
		{"half without the first", "nyyn", result{Defeated: true}},
	} {
		tally := Tally{Votes: map[string]Motion{"no arbiter": votes['y']}}
		var ids []string
		for i, letter := range row.votes {
			ids, tally.Votes[fmt.Sprint(i)] = append(ids, fmt.Sprint(i)), votes[letter]
		}

		if got := (result{tally.Carried(votes['y'], ids), tally.defeated(votes['y'], ids)}); got != row.want {
			t.Errorf("%s: got %+v, want %+v", row.name, got, row.want)
		}
	}

	if (Tally{}).Carried(Motion{}, []string{"a"}) {
		t.Error("silence carries the empty motion")
	}
}

func TestMalformedValuesDoNotCount(t *testing.T) {
	session := clustertest.New(t).Director()
	g := NewGroup(session, "secret")
	m := Motion{first, Alone}

	signed := func(text []byte) []byte { return append(ed25519.Sign(g.key, text), text...) }
	long := append(encode(m), bytes.Repeat([]byte(" "), maxValueSize)...)
	motion := g.prefix + motionKey
	ballot := g.prefix + voteKey + session.Self().ID
	for _, row := range []struct {
		name, key string
		data      []byte
		counts    bool
	}{
		{"a motion", motion, signed(encode(m)), true},
		{"a motion without a signature", motion, encode(m), false},
		{"a motion with a wrong signature", motion, append(signed(encode(m)), ' '), false},
		{"a motion that is no JSON", motion, signed([]byte("x")), false},
		{"an unknown outcome", motion, signed(encode(Motion{first, "both"})), false},
		{"a long motion", motion, signed(long), false},
		{"a motion under another key", strings.TrimSuffix(g.prefix, "/"), signed(encode(m)), false},
		{"a vote", ballot, encode(m), true},
		{"a vote that is no JSON", ballot, []byte("x"), false},
		{"a long vote", ballot, long, false},
	} {
		state := store.State{Values: []store.Value{{Key: row.key, Data: session.Sign(row.key, row.data)}}}
		cast := votes{Groups: map[string]vote{}}.voteOn(session, state)
		if counts := len(cast.Groups)+len(g.Tally(state).Votes) > 0; counts != row.counts {
			t.Errorf("%s: counts = %t", row.name, counts)
		}
	}
}
