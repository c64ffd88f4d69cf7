package pool

import (
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// Wait changes a pool's services so that new connections wait: no real server takes them, and the
// data path does not refuse them. Open connections go on. A sorry server that is serving keeps
// serving.
func Wait(vs *config.VirtualServer, is State, services []lvs.ServiceState) {
	if vs.Sorry != nil && is.Sorry {
		return
	}

	for i := range services {
		services[i].Flags |= lvs.Waits
		for j := range services[i].Destinations {
			services[i].Destinations[j].Weight = 0
		}
	}
}
