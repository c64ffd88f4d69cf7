package vrrp

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"
)

// TestOwnTogether: a hundred virtual routers in a sync group change state together, with one call of SetOwned.
func TestOwnTogether(t *testing.T) {
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		s := &segment{}
		end := s.end(netip.MustParseAddr("192.0.2.1"))
		var reported []string
		r := NewRunner(Options{
			Open: func(SocketKey) (Conn, error) { return end, nil },
			SetOwned: func(own map[string]bool) {
				reported = append(reported, fmt.Sprint(len(own), " ", slices.Compact(slices.Collect(maps.Values(own)))))
			},
			Reannounce: func(string) {}, OnChange: func(Change) {}, Log: func(_, _ string) {},
		})

		ctx, cancel := context.WithCancel(t.Context())
		var running sync.WaitGroup
		running.Go(func() { r.Run(ctx) })

		var all []Instance
		for i := range 100 {
			in := instance(100)
			in.Name = fmt.Sprintf("VI_%d", i)
			in.VRID = uint8(i + 1)
			in.SyncGroup = "VG"
			all = append(all, in)
		}

		r.Set(all, Inputs{Links: map[string]Link{"eth0": {Up: true, IPv4: end.address}}})
		time.Sleep(10 * time.Second)
		cancel()
		running.Wait()
		if diff := cmp.Diff([]string{"100 [false]", "100 [true]", "100 [false]"}, reported); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	})
}
