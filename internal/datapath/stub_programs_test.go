package datapath

import (
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
)

// stubPrograms makes loads and upgrades use programs that do nothing, until the test ends. The maps,
// pins, hooks and the timer are real. This saves a test that sends no packets two seconds in the
// verifier for each load. The stubs are for TC only: at XDP they would drop every packet.
func stubPrograms(t *testing.T) {
	const nextProgram = -1 // TC_ACT_UNSPEC

	load := loadCollection
	t.Cleanup(func() { loadCollection = load })

	loadCollection = func(spec *ebpf.CollectionSpec, reused map[string]*ebpf.Map) (*ebpf.Collection, error) {
		spec = spec.Copy()
		for name, program := range spec.Programs {
			if name != directorProgStartTimer {
				program.Instructions = asm.Instructions{asm.Mov.Imm(asm.R0, nextProgram), asm.Return()}
			}
		}

		return load(spec, reused)
	}
}
