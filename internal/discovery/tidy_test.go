package discovery

import (
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/parts"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

const poolOnPort80 = `virtual_server 192.0.2.100 80 {
    lb_algo wrr
    lb_kind %s
    protocol TCP
}
drover {
    discover web {
        service 192.0.2.100 80
        network 198.51.100.0/24
        file /etc/drover/web.json
        real_server %s {
            TCP_CHECK {
            }
        }
    }
}
`

// A target without a port has the service's port, or the block's. It does not stand for all ports of its address.
func TestDrainWithoutAPort(t *testing.T) {
	address := netip.MustParseAddr("198.51.100.1")
	listed := Listing{DrainWins: true, Servers: []Server{
		{Address: address, Port: 80},
		{Address: address, Port: 8080},
		{Address: address, HasWeight: true},
	}}

	for name, row := range map[string]struct {
		method    string
		blockPort uint16
		want      map[uint16]int32 // the weight on each port
	}{
		"DR":                  {"DR", 0, map[uint16]int32{80: 0}},
		"NAT":                 {"NAT", 0, map[uint16]int32{80: 0, 8080: 1}},
		"a port in the block": {"NAT", 90, map[uint16]int32{90: 0}},
	} {
		t.Run(name, func(t *testing.T) {
			var port string
			if row.blockPort != 0 {
				port = fmt.Sprint(row.blockPort)
			}

			file, findings := configtest.Load(t, fmt.Sprintf(poolOnPort80, row.method, port), parts.All()...)
			if findings != nil {
				t.Fatal(findings)
			}

			found := status.Discovery{Name: "web", Servers: tidy(listed, row.blockPort, nil, time.Time{}).Servers}
			got := map[uint16]int32{}
			for _, rs := range Merge(file, []status.Discovery{found}).VirtualServers[0].RealServers {
				got[rs.Destination.Addr.Port()] = rs.Destination.Weight
			}

			if diff := cmp.Diff(row.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
