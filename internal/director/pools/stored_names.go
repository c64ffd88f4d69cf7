package pools

import (
	"slices"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/daemon/status"
)

// oldName returns a name as version 0.1.0 stored it: with U+FFFD for each byte that is not UTF-8.
func oldName(c *config.Config, name string) string { return string([]rune(c.Written(name))) }

// renameOverrides moves overrides stored under a virtual server's 0.1.0 name (see oldName) to its current name. Several
// virtual servers can share an old name; if the real server doesn't identify one of them, the override is left alone.
func (k *storedState) renameOverrides(c *config.Config) {
	names := map[status.ServerID][]string{}
	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		old := oldName(c, v.Name)
		for j := range v.RealServers {
			id := status.ServerID{VirtualServer: old, RealServer: v.RealServers[j].Name}
			names[id] = append(names[id], v.Name)
		}
	}

	known := map[status.ServerID]bool{}
	for _, w := range slices.Concat(k.Overrides, k.Cleared) {
		known[w.ServerID] = true
	}

	for i, w := range k.Overrides {
		to := names[w.ServerID]
		if len(to) == 1 && !known[status.ServerID{VirtualServer: to[0], RealServer: w.RealServer}] {
			k.Overrides[i].VirtualServer = to[0]
		}
	}
}
