package pool

import (
	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/lvs"
)

// carriesForPeers reports whether servers that are out of the pool stay in the data path, at weight
// 0. Another active director may still use them, and the router may move its connections here. A
// UDP flow has no end to wait for, so it must leave such a server.
func carriesForPeers(vs *config.VirtualServer) bool {
	return vs.Template.Flags&lvs.ECMP != 0 && (len(vs.Services) == 0 || vs.Services[0].Protocol != lvs.UDP)
}
