// Package discoverytest watches a registry in a unit test.
package discoverytest

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/discovery"
)

// Text returns a listing as one line, sorted by address: "192.0.2.1:80 192.0.2.2:80=WEIGHT; skipped
// RECORD; error: WHY". A stale listing is "failed: WHY".
func Text(l discovery.Listing) string {
	if l.Stale {
		return fmt.Sprint("failed: ", l.Err)
	}

	var servers []string
	for _, s := range l.Servers {
		text := netip.AddrPortFrom(s.Address, s.Port).String()
		if s.HasWeight {
			text += fmt.Sprint("=", s.Weight)
		}
		servers = append(servers, text)
	}

	slices.Sort(servers)

	parts := []string{strings.Join(servers, " ")}
	for _, record := range l.Skipped {
		parts = append(parts, "skipped "+record)
	}

	if l.Err != nil {
		parts = append(parts, fmt.Sprint("error: ", l.Err))
	}

	return strings.TrimPrefix(strings.Join(parts, "; "), "; ")
}

// Watch watches a registry until the test ends. The returned function waits for a listing whose
// Text is want, and returns the Text of those before it.
func Watch(t *testing.T, r discovery.Registry) (await func(want string) (before []string)) {
	ctx, cancel := context.WithCancel(t.Context())
	texts := make(chan string)
	go func() {
		defer close(texts)
		for l := range r.Watch(ctx, "") {
			texts <- Text(l)
		}
	}()
	t.Cleanup(func() {
		cancel()
		for range texts { // until the watch has ended
		}
	})

	return func(want string) (before []string) {
		t.Helper()

		for deadline := time.After(time.Minute); ; {
			select {
			case got := <-texts:
				if got == want {
					return before
				}
				before = append(before, got)
			case <-deadline:
				t.Fatalf("want %q, got %q", want, slices.Compact(before))
			}
		}
	}
}
