package datapath

import (
	"fmt"
	"testing"

	"github.com/cilium/ebpf/asm"

	"github.com/drover-lvs/drover/test/must"
)

// A stackFrame is a function of a BPF program.
type stackFrame struct {
	bytes int64
	calls []string
}

// framesOf finds how much stack each function of a program uses, and what it calls.
func framesOf(program asm.Instructions) map[string]*stackFrame {
	frames := map[string]*stackFrame{}
	var f *stackFrame
	var copied [asm.RFP + 1]bool // the registers that hold the frame pointer
	for _, i := range program {
		if i.Symbol() != "" {
			f = &stackFrame{}
			frames[i.Symbol()] = f
		}

		switch class := i.OpCode.Class(); {
		case i.IsFunctionReference():
			f.calls = append(f.calls, i.Reference())
		case class.IsStore() && i.Dst == asm.RFP, class == asm.LdXClass && i.Src == asm.RFP:
			f.bytes = max(f.bytes, -int64(i.Offset))
		case class == asm.ALU64Class:
			if copied[i.Dst] && i.OpCode.ALUOp() == asm.Add {
				f.bytes = max(f.bytes, -i.Constant)
			}
			copied[i.Dst] = i.OpCode.ALUOp() == asm.Mov && i.Src == asm.RFP
		}
	}

	return frames
}

// deepest returns the stack of the deepest chain of calls from a function. Linux 6.1 rounds each frame up to 32 bytes.
func deepest(frames map[string]*stackFrame, name string) (bytes int64, chain string) {
	for _, callee := range frames[name].calls {
		if below, rest := deepest(frames, callee); below > bytes {
			bytes = below
			chain = " > " + rest
		}
	}

	return bytes + (max(frames[name].bytes, 1)+31)/32*32, fmt.Sprintf("%s (%d)%s", name, frames[name].bytes, chain)
}

// TestStack keeps room below the 512 bytes that Linux allows a chain of calls. Later kernels round less, so a program
// that loads here could fail on 6.1.
func TestStack(t *testing.T) {
	const limit = 448
	specs, err := Specs()
	must.NoError(t, err)

	for object, spec := range specs {
		for name, program := range spec.Programs {
			if bytes, chain := deepest(framesOf(program.Instructions), name); bytes > limit {
				t.Errorf("%s: %s takes %d bytes of stack, want at most %d", object, chain, bytes, limit)
			}
		}
	}
}
