//go:build kernel61 && bench

package ipvs

import (
	"fmt"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/ipvs"
	"github.com/drover-lvs/drover/internal/lvs"
)

// TestLoadTime measures the time from a daemon's start until ip_vs has 2,000 services of 5 servers.
func TestLoadTime(t *testing.T) {
	const services, servers = 2000, 5
	var file strings.Builder
	for i := range services {
		fmt.Fprintf(&file, "virtual_server 192.0.2.100 %d {\nlb_algo wrr\nlb_kind NAT\nprotocol TCP\n", 1000+i)
		for k := range servers {
			fmt.Fprintf(&file, "real_server 198.51.100.%d 80 {\nweight 1\n}\n", 11+k)
		}
		file.WriteString("}\n")
	}

	s := newSite(t, "lvs")
	s.configure("lvs", file.String())

	last := lvs.ServiceKey{Protocol: lvs.TCP, Addr: netip.AddrPortFrom(netip.MustParseAddr("192.0.2.100"), 1000+services-1), Family: lvs.IPv4}
	hasLast := func() error { // listing the whole table would slow the daemon down
		table, err := ipvs.Open(s.folder, nil)
		if err != nil {
			return err
		}
		defer table.Close()

		if got, err := table.Service(last); len(got.Destinations) < servers {
			return fmt.Errorf("the last service has %d servers: %v", len(got.Destinations), err)
		}

		return nil
	}

	measure := func(start func(string, ...string) func(syscall.Signal), flags ...string) float64 {
		began := time.Now()
		stop := start("lvs", flags...)
		s.await(func() error { return s.In("lvs", hasLast) })

		took := time.Since(began).Seconds()
		if n := len(s.rules("lvs")); n != services*(1+servers) {
			t.Errorf("%d rules are loaded", n)
		}

		stop(syscall.SIGTERM)
		s.IP("", "netns delete @lvs\nnetns add @lvs") // ip_vs searches its deleted servers at each addition
		s.IP("lvs", "link set lo up")                 // without a local route, ip_vs refuses every server

		return took
	}

	for _, line := range []string{"drover config check -f " + s.file("lvs", ".conf"), "keepalived -t -f " + s.file("lvs", ".conf")} {
		began := time.Now()
		s.expect("lvs", line, 0, "")
		t.Logf("%s: %.1f s", line, time.Since(began).Seconds())
	}

	var theirs, ours []float64
	for range 3 {
		theirs = append(theirs, measure(s.keepalived))
		ours = append(ours, measure(s.director, onIPVS()...))
	}

	t.Logf("keepalived %.1f s, Drover %.1f s: %.2f times as long", theirs, ours, slices.Min(ours)/slices.Min(theirs))
}
