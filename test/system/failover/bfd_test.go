package failover

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// TestBFD runs BFD between Drover and Debian's keepalived, and between two directors. Each host has
// its own virtual router that tracks the session, so its VIP shows whether that host sees the other
// as up.
func TestBFD(t *testing.T) {
	t.Parallel()

	for _, c := range []struct {
		name      string
		addresses [2]string
		more      string
		who       [2]string
	}{
		{"drover keepalived", [2]string{"192.0.2.1", "192.0.2.2"}, "", [2]string{"drover", "keepalived"}},
		{"drover keepalived v6", [2]string{"2001:db8::1", "2001:db8::2"}, "", [2]string{"drover", "keepalived"}},
		{"drover drover", [2]string{"192.0.2.1", "192.0.2.2"}, "multiplier 3", [2]string{"drover", "drover"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()

			d := newDuo(t)
			files := map[string]string{}
			for i, n := range []string{high, low} {
				if c.addresses[i] != fmt.Sprintf("192.0.2.%d", i+1) {
					ip(t, fmt.Sprintf("-n %s address add %s/64 dev eth0 nodad", d.node(n), c.addresses[i]))
				}

				text := fmt.Sprintf("bfd_instance other {\n neighbor_ip %s\n source_ip %s\n min_rx 50\n min_tx 50\n %s\n}\n",
					c.addresses[1-i], c.addresses[i], c.more) +
					fmt.Sprintf("vrrp_instance VI_%d {\n interface eth0\n virtual_router_id 5%d\n version 3\n advert_int 0.1\n", i+1, i+1) +
					fmt.Sprintf(" track_bfd {\n other\n }\n virtual_ipaddress {\n 192.0.2.10%d/32\n }\n}\n", i+1)

				files[n] = filepath.Join(d.folder, n+".conf")
				if err := os.WriteFile(files[n], []byte(text), 0o644); err != nil {
					t.Fatal(err)
				}
			}

			const ofHigh, ofLow = "192.0.2.101", "192.0.2.102"
			both := func(up bool, when string) {
				t.Helper()
				want := map[bool][2]string{true: {high, low}}[up]
				d.wants(ofHigh, want[0], when)
				d.wants(ofLow, want[1], when)
			}

			d.run(high, c.who[0], files[high])
			d.run(low, c.who[1], files[low])
			both(true, "both have come")

			// The hosts' links stay up: it is BFD alone that notices.
			ip(t, "-n "+d.node("segment")+" link set to-low nomaster")
			cut := time.Now()
			both(false, "the way between them is cut")
			t.Logf("noticed by both within %v", time.Since(cut).Round(time.Millisecond))
			ip(t, "-n "+d.node("segment")+" link set to-low master br0")
			both(true, "the way is whole again")

			d.end(low, unix.SIGTERM)
			d.wants(ofHigh, "", "the other was stopped")
			d.run(low, c.who[1], files[low])
			both(true, "the other is back")
			d.end(high, unix.SIGTERM)
			d.wants(ofLow, "", "this one was stopped")
			d.run(high, c.who[0], files[high])
			both(true, "this one is back")
		})
	}
}
