package failover

// SetUnable names the VRRP instances whose packets this director can't forward. Each then holds its
// VIPs only while no other director will (vrrp.LastResort). A FAULT would be worse: a lone director
// would drop VIPs that may still be of some use. SetUnable may be called before Run.
func (m *Manager) SetUnable(instances map[string]bool) {
	m.trackers.update(func() { m.trackers.unable = instances })
}

// SetCutOff is SetUnable for the instances whose real servers this director lacks. The two sets add up.
func (m *Manager) SetCutOff(instances map[string]bool) {
	m.trackers.update(func() { m.trackers.cutOff = instances })
}
