package datapath

import (
	"errors"
	"os"
	"slices"
	"strconv"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A hookKind describes one of the data path's TC programs and which interfaces it is attached to.
type hookKind struct {
	name    string // in the names of its pins and filters, which later versions look for
	program string // its name in the TC object
	ingress bool
	wanted  func(d ifaceHooks, index int) bool
}

var (
	entryHook    = hookKind{"in", tcProgDroverTc, true, func(d ifaceHooks, index int) bool { return d.at(index, pins.TC) }}
	handOverHook = hookKind{"take", tcProgTakeFromXdp, true, func(d ifaceHooks, index int) bool { return d.at(index, pins.XDP) }}
	localHook    = hookKind{"local", tcProgLeaveByLo, false, onLoopback}

	// hookKinds is in the order of attaching: a program comes before those that send packets to it.
	hookKinds = []hookKind{
		{"segments", tcProgSendSegment, true, onLoopback},
		handOverHook,
		{"out", tcProgLeaveByInterface, false, func(d ifaceHooks, index int) bool { return d[index] != 0 }},
		entryHook,
		localHook,
	}
)

func onLoopback(_ ifaceHooks, index int) bool { return index == loopbackIndex }

// tracePrefix is the name prefix of pinned links to tracepoints.
const tracePrefix = pins.HookPrefix + "trace_"

// pin returns the name of the hook's pin on an interface. It uses the index, which survives a rename.
func (k hookKind) pin(index int) string { return pins.HookPrefix + k.name + "_" + strconv.Itoa(index) }

func (k hookKind) filter() string { return "drover_" + k.name }

// on returns the pins.TCHook that attaches this kind of program to interface i. The hook asks to run first: our programs
// hand the packets that they don't handle to the next TC program, but many others, such as Cilium's, don't.
func (k hookKind) on(i Interface) pins.TCHook {
	return pins.TCHook{Name: k.filter(), To: i, Ingress: k.ingress, First: true}
}

// among returns the interfaces that need this kind of TC program. It considers lo and the attached interfaces.
func (k hookKind) among(d ifaceHooks, devices *pins.Devices) []Interface {
	return slices.DeleteFunc(append(d.interfaces(devices), pins.Loopback), func(i Interface) bool { return !k.wanted(d, i.Index) })
}

// keepHooks detaches the TC programs that are no longer wanted. For each kind of program, the callback keep returns the
// interfaces on which it stays attached.
func (f folder) keepHooks(keep func(hookKind) []Interface) error {
	for _, kind := range hookKinds {
		links, err := f.Pins(pins.HookPrefix + kind.name + "_")
		kept, keptPins := map[int]bool{}, map[string]bool{}
		for _, i := range keep(kind) {
			kept[i.Index] = true
			keptPins[f.Pin(kind.pin(i.Index))] = true
		}

		for _, pin := range links {
			if !keptPins[pin] {
				err = errors.Join(err, pins.DetachProgram(pin))
			}
		}
		if err := errors.Join(err, pins.RemoveTCFilters(kind.filter(), kept)); err != nil {
			return err
		}
	}
	return nil
}

// dropHooks detaches all of this version's programs from TC and from tracepoints.
func (f folder) dropHooks() error {
	return errors.Join(f.keepHooks(func(hookKind) []Interface { return nil }), f.dropTraces(), pins.DropWitness(f.Path()))
}

// dropTraces unpins the links to tracepoints. Such links can't be detached explicitly.
func (f folder) dropTraces() error {
	traces, err := f.Pins(tracePrefix)
	for _, pin := range traces {
		err = errors.Join(err, os.Remove(pin))
	}
	return err
}

// unhook detaches all our programs from the interfaces, including any left by a killed load or an older version.
func (f folder) unhook() error {
	return errors.Join(f.Detach(), f.dropHooks(), f.dropLegacyHooks())
}
