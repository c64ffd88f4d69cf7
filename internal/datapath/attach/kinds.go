package attach

import (
	"errors"
	"os"
	"slices"
	"strconv"

	"github.com/cilium/ebpf"

	"github.com/drover-lvs/drover/internal/datapath/pins"
)

// A hookKind describes one of the data path's TC programs and which interfaces it is attached to.
type hookKind struct {
	name    string // in the names of its pins and filters, which later versions look for
	program func(Programs) *ebpf.Program
	ingress bool
	wanted  func(h Hooks, index int) bool
}

var (
	segmentsHook = hookKind{
		name:    "segments",
		program: func(p Programs) *ebpf.Program { return p.Segments },
		ingress: true,
		wanted:  onLoopback,
	}
	handOverHook = hookKind{
		name:    "take",
		program: func(p Programs) *ebpf.Program { return p.HandOver },
		ingress: true,
		wanted:  func(h Hooks, index int) bool { return h.At(index, pins.XDP) },
	}
	egressHook = hookKind{
		name:    "out",
		program: func(p Programs) *ebpf.Program { return p.Egress },
		wanted:  func(h Hooks, index int) bool { return h[index] != 0 },
	}
	entryHook = hookKind{
		name:    "in",
		program: func(p Programs) *ebpf.Program { return p.TC },
		ingress: true,
		wanted:  func(h Hooks, index int) bool { return h.At(index, pins.TC) },
	}
	localHook = hookKind{
		name:    "local",
		program: func(p Programs) *ebpf.Program { return p.Local },
		wanted:  onLoopback,
	}
)

// hookKinds is in the order of attaching: a program comes before the programs that send packets to it.
var hookKinds = []hookKind{segmentsHook, handOverHook, egressHook, entryHook, localHook}

func onLoopback(_ Hooks, index int) bool { return index == pins.Loopback.Index }

// TracePrefix is the name prefix of pinned links to tracepoints.
const TracePrefix = pins.HookPrefix + "trace_"

// pin returns the name of the hook's pin on an interface. It uses the index, which survives a rename.
func (k hookKind) pin(index int) string { return pins.HookPrefix + k.name + "_" + strconv.Itoa(index) }

func (k hookKind) filter() string { return "drover_" + k.name }

// on returns the pins.TCHook that attaches this kind of program to interface i. The hook asks to
// run first: our programs hand the packets that they don't handle to the next TC program, but many
// others, such as Cilium's, don't.
func (k hookKind) on(i pins.Interface) pins.TCHook {
	return pins.TCHook{Name: k.filter(), To: i, Ingress: k.ingress, First: true}
}

// among returns the interfaces that need this kind of TC program. It considers lo and the attached interfaces.
func (k hookKind) among(h Hooks, devices *pins.Devices) []pins.Interface {
	return slices.DeleteFunc(append(h.interfaces(devices), pins.Loopback), func(i pins.Interface) bool {
		return !k.wanted(h, i.Index)
	})
}

// detachTCExcept detaches the TC programs that are no longer wanted. For each kind of program, keep returns the
// interfaces on which it stays attached.
func detachTCExcept(f pins.Folder, keep func(hookKind) []pins.Interface) error {
	for _, kind := range hookKinds {
		links, err := f.Pins(pins.HookPrefix + kind.name + "_")
		wantedIndexes := map[int]bool{}
		wantedPins := map[string]bool{}
		for _, i := range keep(kind) {
			wantedIndexes[i.Index] = true
			wantedPins[f.Pin(kind.pin(i.Index))] = true
		}

		for _, pin := range links {
			if !wantedPins[pin] {
				err = errors.Join(err, pins.DetachProgram(pin))
			}
		}
		if err := errors.Join(err, pins.RemoveTCFilters(kind.filter(), wantedIndexes)); err != nil {
			return err
		}
	}

	return nil
}

// dropHooks detaches all of this version's programs from TC and from tracepoints.
func dropHooks(f pins.Folder) error {
	nowhere := func(hookKind) []pins.Interface { return nil }
	return errors.Join(detachTCExcept(f, nowhere), DetachTraces(f), pins.DropWitness(f.Path()))
}

// DetachTraces unpins the links to tracepoints. Such links can't be detached explicitly.
func DetachTraces(f pins.Folder) error {
	traces, err := f.Pins(TracePrefix)
	for _, pin := range traces {
		err = errors.Join(err, os.Remove(pin))
	}
	return err
}

// DetachAll detaches all our programs from the interfaces, including any left by a killed load or an older version.
func DetachAll(f pins.Folder) error {
	return errors.Join(f.Detach(), dropHooks(f), DetachLegacy(f))
}
