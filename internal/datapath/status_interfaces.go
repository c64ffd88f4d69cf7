package datapath

import "github.com/drover-lvs/drover/internal/datapath/attach"

// SharedHook names other programs that see an interface's incoming packets, in the order in which they run.
type SharedHook struct {
	Interface string   `json:"interface"`
	Before    []string `json:"before,omitempty"` // the data path gets only what these pass on
	After     []string `json:"after,omitempty"`  // these don't see what the data path forwards
}

// attachedInterfaces returns the attached interfaces that still exist, sorted by name.
func (f folder) attachedInterfaces() ([]Interface, error) {
	s, err := attach.ReadStatus(f.Folder)
	return s.Interfaces, err
}

// addInterfaces fills in the fields of a Status that describe interfaces.
func (f folder) addInterfaces(s *Status) error {
	hooks, err := attach.ReadStatus(f.Folder)
	if err != nil {
		return err
	}

	s.Interfaces = hooks.Interfaces
	s.Detached = hooks.Detached
	s.Deleted = len(hooks.Missing)
	s.Missing = hooks.Missing
	s.Excess = hooks.Excess
	s.LRO = hooks.LRO
	s.KeepTags = hooks.KeepTags
	s.NeedTC = hooks.NeedTC
	s.OtherVLANs = hooks.OtherVLANs
	s.VLANXDP = hooks.VLANXDP
	s.HasPair = hooks.Loopback

	for _, i := range s.Interfaces {
		if place, ok := hooks.Shared[i.Index]; ok {
			s.Shared = append(s.Shared, SharedHook{i.Name, place.Before, place.After})
		}
	}

	return nil
}
