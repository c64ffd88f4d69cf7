// Package attach decides which of the host's interfaces the director's programs run on, at XDP or at TC, and attaches
// them there.
//
// A [Plan] chooses the [Hooks] for a load. Later, a [Survey] compares them with what the host's interfaces call for. A
// [Wiring] carries out either. The package also stores what the maps can't: the names of the interfaces that should
// have a hook (the roster), and the cards whose LRO it has turned off.
//
// Everything acts on the calling thread's network namespace. A caller that changes something must hold the lock of
// the folder of pins.
package attach
