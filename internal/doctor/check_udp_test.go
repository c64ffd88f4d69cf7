package doctor

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/lvs"
)

func TestUDPReplies(t *testing.T) {
	exchange := func(requests, replies uint64) func(*site) {
		return func(s *site) {
			stats := &s.Services[0].Destinations[1].Stats
			stats.InPkts += requests
			stats.OutPkts += replies
		}
	}

	const silent = " udp_unanswered 198.51.100.12"
	for _, row := range []struct {
		name          string
		site          func() *site
		port          uint16
		before, after func(*site)
		seconds       time.Duration
		want          string
	}{
		{"replies", nat, 9000, exchange(3, 3), exchange(3, 3), 8, ""},
		{"they stop", nat, 9000, exchange(3, 3), exchange(3, 0), 5, "critical" + silent},
		{"for a moment", nat, 9000, exchange(3, 3), exchange(3, 0), 4, ""},
		{"requests stop too", nat, 9000, exchange(3, 3), idle, 8, ""},
		{"one-way", nat, 514, exchange(3, 0), exchange(3, 0), 8, ""},
		{"rare replies", nat, 9000, exchange(3, 1), exchange(3, 0), 8, ""},
		{"DNS without any", nat, 53, idle, exchange(3, 0), 8, "warning" + silent},
		{"long ago", nat, 53, exchange(3, 0), idle, 12, ""},
		{"DR", dr, 53, idle, exchange(3, 0), 8, ""},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := row.site()
			s.Services[0].Protocol = lvs.UDP
			s.Services[0].Addr = netip.AddrPortFrom(vip.Addr(), row.port)

			w := s.watch()
			run(t, w, s, row.before, 6*time.Second, false)
			run(t, w, s, row.after, row.seconds*time.Second, false)
			if got := outline(t, w); got != row.want {
				t.Errorf("%s: got %q, want %q", row.name, got, row.want)
			}
		})
	}
}
