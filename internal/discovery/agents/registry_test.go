package agents

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
)

// Package director/discover tests the registry together with the guard, and package agent/offer with the agent.
func TestStoredOffers(t *testing.T) {
	r, err := New(nil, "testdata")
	if err != nil {
		t.Fatal(err)
	}

	since := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	want := known{
		Offers:    map[string]Offer{"m-1": {Serial: 7, Run: 5, Names: map[string]time.Time{"web": since}, Away: true, At: since.AddDate(0, 0, 1)}},
		Forgotten: map[string]uint64{"web/m-2": 3},
	}

	if diff := cmp.Diff(want, r.known); diff != "" {
		t.Errorf("offers (-want +got):\n%s", diff)
	}
}
