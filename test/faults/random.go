package faults

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

// Others returns the machines without m.
func Others(machines []*Machine, m *Machine) []*Machine {
	return slices.DeleteFunc(slices.Clone(machines), func(other *Machine) bool { return other == m })
}

// Random injects a random fault into the victim, which is one of the machines, and describes it.
func Random(random *rand.Rand, machines []*Machine, victim *Machine) (string, Undo) {
	others := Others(machines, victim)
	peer := others[random.IntN(len(others))]
	switch random.IntN(7) {
	case 0:
		return victim.Name + " loses power", victim.PowerOff()
	case 1:
		return victim.Name + " freezes", victim.Freeze()
	case 2:
		return victim.Name + " is unplugged", victim.Unplug()
	case 3:
		return victim.Name + " is cut off from the other machines", victim.Cut(others...)
	case 4:
		return victim.Name + " is cut off from " + peer.Name, victim.Cut(peer)
	case 5:
		return victim.Name + " hears nothing from " + peer.Name, victim.Deafen(peer)
	}

	delay := time.Duration(50<<random.IntN(6)) * time.Millisecond
	return fmt.Sprintf("%s needs %s for each fsync", victim.Name, delay), victim.SlowDisk(delay)
}
