package status

import (
	"slices"
	"strings"
)

// Unready returns why this director can't carry clients, or nothing if it can. Unlike the verdict,
// it leaves out the real servers and the other directors: replacing this director would not cure
// those.
func (s *Snapshot) Unready() (reasons []string) {
	switch {
	case s.Frozen():
		reasons = append(reasons, "the data path can't be changed: "+s.DataPathError)
	case s.Hooks.Error != "":
		reasons = append(reasons, "the data path does not work: "+s.Hooks.Error)
	case len(s.Hooks.Lost) > 0:
		reasons = append(reasons, "the data path has lost its hook on "+strings.Join(s.Hooks.Lost, ", "))
	case len(s.VirtualServers) > 0 && s.DataPath.Kind == "":
		reasons = append(reasons, "the data path is not loaded yet")
	case len(s.VirtualServers) == 0 && len(s.VRRP) == 0 && s.Zone == nil:
		reasons = append(reasons, s.Config+" has no virtual_server and no vrrp_instance")
	}

	for _, e := range s.SetupErrors {
		reasons = append(reasons, "the host's network can't be set up: "+e.Error)
	}

	for _, r := range s.VRRP {
		if r.State != StateMaster && r.State != StateBackup {
			reasons = append(reasons, strings.Join(slices.Concat([]string{r.Name + " is in " + r.State}, r.Faults), ": "))
		}
	}

	if s.Sync != nil && !s.Sync.Synced {
		reasons = append(reasons, "it does not have the other directors' connections yet")
	}
	if s.BGP != nil && !slices.ContainsFunc(s.BGP.Neighbors, func(n BGPNeighbor) bool { return n.Up }) {
		reasons = append(reasons, "no BGP session is up")
	}

	return reasons
}
