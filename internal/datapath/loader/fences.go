package loader

import (
	"runtime"

	"github.com/cilium/ebpf/asm"
)

// KeepFences says whether the programs run with their memory fences (FENCE in bpf/maps/order.h). amd64 needs none. Tests set
// it, to run there what arm64 runs.
var KeepFences = runtime.GOARCH != "amd64"

// AdaptFences replaces each fence with two jumps to the next instruction, unless KeepFences is set.
// The verifier removes such jumps, so nothing is left of the fence. Load does this by itself.
func AdaptFences(program asm.Instructions) {
	if KeepFences {
		return
	}

	for i := 0; i+1 < len(program); i++ {
		if isFence(program[i], program[i+1]) {
			program[i] = noOperation(program[i])
			program[i+1] = noOperation(program[i+1])
		}
	}
}

// isFence reports whether two instructions store a register on the stack, and fetch it back by an atomic addition.
func isFence(store, fetch asm.Instruction) bool {
	sameOperands := store.Dst == fetch.Dst && store.Offset == fetch.Offset && store.Src == fetch.Src

	return sameOperands && store.Dst == asm.RFP &&
		store.OpCode == asm.StoreMemOp(asm.DWord) && fetch.OpCode == asm.FetchAdd.OpCode(asm.DWord)
}

// noOperation returns a jump to the next instruction, with the symbol and source line of the
// instruction that it replaces.
func noOperation(replaced asm.Instruction) asm.Instruction {
	return asm.Instruction{OpCode: asm.Ja.Op(asm.ImmSource), Metadata: replaced.Metadata}
}
