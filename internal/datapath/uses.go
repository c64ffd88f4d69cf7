package datapath

import "sync/atomic"

// These mirror USES_* in bpf/maps/control.h. The programs skip the work for a feature whose bit is clear.
const (
	usesMarks     = 0x1
	usesAccess    = 0x2
	usesStandby   = 0x4
	usesFTP       = 0x8
	usesAnyPort   = 0x10
	usesLocal     = 0x20
	usesHostMarks = 0x40
	usesLeases    = 0x80
	usesBonds     = 0x100
	usesTrunks    = 0x200
)

const ftpPort = 21

// setUses updates the bits that tell the BPF programs which features are in use. It clears the bits in mask, and then
// sets the bits in on.
func (t *Table) setUses(mask, on uint32) {
	uses := &t.control.at(0).Uses
	atomic.StoreUint32(uses, atomic.LoadUint32(uses)&^mask|on) // the lock is held
}

// usesOf returns the feature bit that enables the programs' extra lookup for a service by firewall mark, on port 0 (any
// port), or on the FTP port. For other services it returns 0.
func usesOf(key directorServiceKey) uint32 {
	switch {
	case key.isMark():
		return usesHostMarks
	case key.Port == 0:
		return usesAnyPort
	case key.Port == bigEndian(ftpPort):
		return usesFTP
	}

	return 0
}

// addUses turns on the extra lookups that the BPF programs need to find services by firewall mark,
// on port 0 or on the FTP port, if the changed services include such a one. It runs before those
// services are activated.
func (t *Table) addUses(changed []*stagedService) {
	var on uint32
	for _, s := range changed {
		if s.exists {
			on |= usesOf(s.key)
		}
	}

	t.setUses(on, on)
}

// reconcileUses makes the BPF programs look for services by firewall mark, on port 0 and on the FTP
// port only if a service of that kind exists. It sets or clears one feature bit for each kind.
func (t *Table) reconcileUses() {
	const ofServices = usesFTP | usesAnyPort | usesHostMarks
	var on uint32
	for key := range t.stored {
		on |= usesOf(key)
		if on == ofServices {
			break
		}
	}

	t.setUses(ofServices, on)
}
