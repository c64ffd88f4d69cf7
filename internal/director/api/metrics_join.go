package api

import (
	"net/netip"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
)

// serverInfo is the metric that lets a query join a real server's health with its traffic. It has
// the labels of both: health metrics name a server as keepalived does, and traffic metrics as the
// data path does.
var serverInfo = metric("server_info", "1, to join a real server's health (service, rs) with its traffic (address, server).", "service", "rs", "address", "server")

// collectServerInfo emits the metric serverInfo, whose labels link a real server's health metrics
// to its traffic metrics. It emits one sample for each real server in each service of the virtual
// server v.
func collectServerInfo(gauge func(*prometheus.Desc, float64, ...string), v *status.VirtualStatus) {
	for _, key := range v.Services {
		for i := range v.Servers {
			rs := &v.Servers[i]
			server := rs.Address
			translates := rs.Forwarding == lvs.Masquerade.String() || rs.Forwarding == lvs.FullNAT.String()
			keepsFilePort := key.Mark != 0 && v.FilePorts
			if !translates && !keepsFilePort { // DR and TUN keep the service's port
				server = netip.AddrPortFrom(server.Addr(), key.Addr.Port())
			}

			gauge(serverInfo, 1, v.Name, rs.Name, key.Text(), server.String())
		}
	}
}
