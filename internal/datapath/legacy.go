package datapath

import (
	"errors"
	"sync/atomic"
)

// Versions without the TC hook sent some packets through a veth pair. Package attach removes the pair, and this file
// removes its traces from the maps.

// pairUses are the pair's bits of control.uses.
const pairUses = 0xffff0000

// moveHostRules rewrites the access and mark rules that name the old veth pair to name lo, where this host's own
// clients arrive.
func moveHostRules(maps *directorMaps) error {
	var control directorControl
	if err := maps.Controls.Lookup(uint32(0), &control); err != nil || control.Inner == 0 {
		return err
	}

	rules, err := mapArray[directorAccessRule](maps.AccessRules)
	if err != nil {
		return err
	}

	for i := range rules.elements {
		atomic.CompareAndSwapUint32(&rules.elements[i].Ifindex, control.Inner, loopbackIndex)
	}

	marks, err := mapArray[directorMarkRule](maps.MarkRules)
	if err != nil {
		return errors.Join(err, rules.close())
	}

	for i := range marks.elements {
		atomic.CompareAndSwapUint32(&marks.elements[i].Ifindex, control.Inner, loopbackIndex)
	}

	return errors.Join(rules.close(), marks.close())
}

func forgetPair(maps *directorMaps) error {
	control, err := mapArray[directorControl](maps.Controls)
	if err != nil {
		return err
	}

	if c := control.at(0); atomic.LoadUint32(&c.Inner) != 0 {
		atomic.AndUint32(&c.Uses, ^uint32(pairUses))
		atomic.StoreUint32(&c.Outer, 0)
		atomic.StoreUint32(&c.Inner, 0)
	}

	return control.close()
}
