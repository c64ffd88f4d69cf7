package datapath

import (
	"maps"
	"slices"
	"strings"
	"unicode"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/cilium/ebpf/features"
)

// requiredHelpers lists the kernel's helper functions that each type of program calls. Reading them
// from the objects would take longer than probing, so TestProbesCoverObjects compares the two.
//
// The helpers for SYN cookies are missing on purpose: the verifier sees them only after requireSynCookies.
var requiredHelpers = map[ebpf.ProgramType][]asm.BuiltinFunc{
	ebpf.Syscall: {
		asm.FnMapLookupElem, asm.FnKtimeGetNs, asm.FnGetSmpProcessorId, asm.FnRingbufReserve, asm.FnRingbufSubmit,
		asm.FnTimerInit, asm.FnTimerSetCallback, asm.FnTimerStart, asm.FnLoop, asm.FnMapLookupPercpuElem,
		asm.FnMapUpdateElem,
	},
	ebpf.XDP: slices.Concat(packetHelpers, []asm.BuiltinFunc{
		asm.FnXdpAdjustHead, asm.FnXdpAdjustTail, asm.FnXdpGetBuffLen, asm.FnXdpLoadBytes, asm.FnXdpStoreBytes,
	}),
	ebpf.SchedCLS: slices.Concat(packetHelpers, []asm.BuiltinFunc{
		asm.FnSkbStoreBytes, asm.FnL3CsumReplace, asm.FnL4CsumReplace, asm.FnCloneRedirect, asm.FnSkbVlanPop,
		asm.FnSkbLoadBytes, asm.FnSkbChangeProto, asm.FnSkbChangeTail, asm.FnSkbPullData, asm.FnCsumUpdate,
		asm.FnSkbAdjustRoom, asm.FnRedirectNeigh,
	}),
}

// packetHelpers are called at both hooks.
var packetHelpers = []asm.BuiltinFunc{
	asm.FnMapLookupElem, asm.FnMapUpdateElem, asm.FnKtimeGetNs, asm.FnGetPrandomU32, asm.FnGetSmpProcessorId,
	asm.FnTailCall, asm.FnRedirect, asm.FnCsumDiff, asm.FnFibLookup, asm.FnKtimeGetBootNs, asm.FnRingbufReserve,
	asm.FnRingbufSubmit, asm.FnCheckMtu, asm.FnLoop,
}

// requiredMapTypes lists the types of the director's maps.
var requiredMapTypes = []ebpf.MapType{
	ebpf.Hash, ebpf.Array, ebpf.ProgramArray, ebpf.PerCPUArray, ebpf.LRUHash, ebpf.RingBuf,
}

var programPurposes = map[ebpf.ProgramType]string{
	ebpf.Syscall:  "the timer and connection sync",
	ebpf.XDP:      "forwarding at XDP",
	ebpf.SchedCLS: "forwarding at TC",
}

// helperFeatures returns a feature for each required helper in each type of program. probe is
// features.HaveProgramHelper.
func helperFeatures(probe func(ebpf.ProgramType, asm.BuiltinFunc) error) (all []feature) {
	for _, programType := range slices.Sorted(maps.Keys(requiredHelpers)) {
		for _, helper := range requiredHelpers[programType] {
			all = append(all, feature{
				name:    helperName(helper),
				purpose: programPurposes[programType],
				probe:   func() error { return probe(programType, helper) },
			})
		}
	}

	return all
}

// helperName returns a helper's name in C: bpf_fib_lookup for asm.FnFibLookup.
func helperName(helper asm.BuiltinFunc) string {
	name := "bpf"
	for _, letter := range strings.TrimPrefix(helper.String(), "Fn") {
		if unicode.IsUpper(letter) {
			name += "_"
		}
		name += string(unicode.ToLower(letter))
	}

	return name
}

// mapFeatures returns a feature for each required type of map.
func mapFeatures() (all []feature) {
	for _, mapType := range requiredMapTypes {
		all = append(all, feature{
			name:    "maps of the type " + mapType.String(),
			purpose: "the data path's state",
			probe:   func() error { return features.HaveMapType(mapType) },
		})
	}

	return all
}
