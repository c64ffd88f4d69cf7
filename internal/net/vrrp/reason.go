package vrrp

// A Reason says why a virtual router became MASTER. The numbers are those of
// vrrpv3StatisticsNewMasterReason (RFC 6527).
type Reason uint8

// The reasons.
const (
	NeverMaster    Reason = 0
	MasterResigned Reason = 1
	Preempted      Reason = 2
	MasterSilent   Reason = 3
)

func (m *Machine) takeOverReason() Reason {
	switch {
	case m.masterResigned:
		return MasterResigned
	case m.preempting, m.priority == OwnerPriority:
		return Preempted
	}

	return MasterSilent
}
