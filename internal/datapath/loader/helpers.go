package loader

import (
	"slices"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
)

// Helpers returns the kernel's helper functions that the objects call, sorted, for each type of program.
func Helpers(objects ...*ebpf.CollectionSpec) map[ebpf.ProgramType][]asm.BuiltinFunc {
	called := map[ebpf.ProgramType][]asm.BuiltinFunc{}
	for _, object := range objects {
		for _, program := range object.Programs {
			for _, instruction := range program.Instructions {
				if instruction.IsBuiltinCall() {
					called[program.Type] = append(called[program.Type], asm.BuiltinFunc(instruction.Constant))
				}
			}
		}
	}

	for programType, helpers := range called {
		slices.Sort(helpers)
		called[programType] = slices.Compact(helpers)
	}
	return called
}
