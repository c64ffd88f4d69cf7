package links

import (
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"

	"github.com/drover-lvs/drover/test/must"
)

// PassProgram loads an XDP program that passes everything and takes no fragments.
func PassProgram(t *testing.T, name string) *ebpf.Program {
	t.Helper()

	program, err := ebpf.NewProgram(&ebpf.ProgramSpec{
		Name:         name,
		Type:         ebpf.XDP,
		License:      "Dual BSD/GPL",
		Instructions: asm.Instructions{asm.Mov.Imm(asm.R0, 2), asm.Return()}, // XDP_PASS
	})
	must.NoError(t, err)
	t.Cleanup(func() { program.Close() })

	return program
}

// ProgramID is the kernel's number for a program.
func ProgramID(t *testing.T, program *ebpf.Program) uint32 {
	t.Helper()
	info, err := program.Info()
	must.NoError(t, err)
	id, _ := info.ID()
	return uint32(id)
}

// XDPOn is the id of the program that an interface runs, 0 for none.
func XDPOn(t *testing.T, name string) uint32 {
	t.Helper()
	if xdp := Device(t, name).Attrs().Xdp; xdp != nil && xdp.Attached {
		return xdp.ProgId
	}
	return 0
}
