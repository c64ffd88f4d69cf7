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
func (s *storedState) renameOverrides(c *config.Config) {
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
	for _, o := range slices.Concat(s.Overrides, s.Cleared) {
		known[o.ServerID] = true
	}

	for i, o := range s.Overrides {
		candidates := names[o.ServerID]
		if len(candidates) != 1 {
			continue
		}

		// An override that is already stored under the current name wins.
		renamed := status.ServerID{VirtualServer: candidates[0], RealServer: o.RealServer}
		if !known[renamed] {
			s.Overrides[i].VirtualServer = renamed.VirtualServer
		}
	}
}
