package machines

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// directorWith returns a director with the VIP 192.0.2.100. Each pool is "SERVICES SCHEDULER METHOD SERVER...".
func directorWith(pools ...string) *status.Snapshot {
	s := &status.Snapshot{VRRP: []status.RouterStatus{{Name: "VI_1", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.100")}}}}
	for _, pool := range pools {
		words := strings.Fields(pool)
		v := status.VirtualStatus{Service: strings.Split(words[0], ","), Scheduler: words[1]}
		for _, n := range words[3:] {
			v.Servers = append(v.Servers, status.ServerStatus{Address: netip.MustParseAddrPort("192.0.2." + n + ":80"), Forwarding: words[2]})
		}
		s.VirtualServers = append(s.VirtualServers, v)
	}

	return s
}

func TestDifferences(t *testing.T) {
	const web, shop, pool = "tcp/192.0.2.100:80", "tcp/192.0.2.100:8080", " rr Route 11 12"
	for _, row := range []struct {
		name        string
		here, there *status.Snapshot
		want        []string
	}{
		{"another order, and a group", directorWith(web+pool, shop+pool), directorWith(shop + "," + web + " rr Route 12 11"), nil},
		{"a service on one director's own address", directorWith("tcp/192.0.2.1:80" + pool), directorWith(), nil},
		{"a mark each", directorWith("mark/1" + pool), directorWith("mark/2" + pool), nil},
		{"no VIP in common", directorWith(web+pool, "mark/1"+pool), &status.Snapshot{}, nil},
		{"a kind of a later version", directorWith(), directorWith("quic/192.0.2.100:80" + pool), nil},
		{"a mark is missing", directorWith("mark/1" + pool), directorWith(), []string{"{mark/1  virtual_server mark/1 }"}},
		{"a missing service comes first", directorWith(web + pool), directorWith(web+" wlc Route 11 12", shop+pool), []string{
			"{" + shop + " VI_1 virtual_server  " + shop + "}", "{" + web + " VI_1 lvs_sched rr wlc}",
		}},
		{"a server here", directorWith(web + pool), directorWith(web + " rr Route 11"), []string{"{" + web + " VI_1 real_server 192.0.2.12:80 }"}},
		{"a server there", directorWith(web + pool), directorWith(web + pool + " 13"), []string{"{" + web + " VI_1 real_server  192.0.2.13:80}"}},
		{"the method", directorWith(web + pool), directorWith(web + " rr Masq 11 12"), []string{"{" + web + " VI_1 lvs_method DR NAT}"}},
	} {
		var got []string
		for _, d := range differences(row.here, row.there) {
			got = append(got, fmt.Sprint(d))
		}

		if diff := cmp.Diff(row.want, got); diff != "" {
			t.Errorf("%s (-want +got):\n%s", row.name, diff)
		}
	}
}
