package loader

import (
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

func TestFences(t *testing.T) {
	need.Root(t)
	defer func(was bool) { KeepFences = was }(KeepFences)

	store := asm.StoreMem(asm.RFP, -8, asm.R0, asm.DWord)
	for _, row := range []struct {
		name string
		keep bool
		pair asm.Instructions
		want int // instructions that the kernel keeps
	}{
		{"a fence on amd64", false, asm.Instructions{store, asm.FetchAdd.Mem(asm.RFP, asm.R0, asm.DWord, -8)}, 3},
		{"a fence on arm64", true, asm.Instructions{store, asm.FetchAdd.Mem(asm.RFP, asm.R0, asm.DWord, -8)}, 5},
		{"another register", false, asm.Instructions{store, asm.FetchAdd.Mem(asm.RFP, asm.R1, asm.DWord, -8)}, 5},
		{"another operation", false, asm.Instructions{store, asm.AddAtomic.Mem(asm.RFP, asm.R0, asm.DWord, -8)}, 5},
	} {
		t.Run(row.name, func(t *testing.T) {
			KeepFences = row.keep
			program := asm.Instructions{asm.Mov.Imm(asm.R0, 7), asm.Mov.Imm(asm.R1, 1), row.pair[0], row.pair[1], asm.Return()}
			loaded, err := Load(oneProgram(ebpf.SocketFilter, program), nil)
			must.NoError(t, err)
			defer loaded.Close()

			info, err := loaded.Programs["p"].Info()
			must.NoError(t, err)
			translated, err := info.Instructions()
			must.NoError(t, err)
			if len(translated) != row.want {
				t.Errorf("the kernel runs\n%vwant %d instructions", translated, row.want)
			}

			result, _, err := loaded.Programs["p"].Test(make([]byte, 64))
			if err != nil || result != 7 {
				t.Errorf("the program returned %d, %v; want 7", result, err)
			}
		})
	}
}

func oneProgram(programType ebpf.ProgramType, program asm.Instructions) *ebpf.CollectionSpec {
	return &ebpf.CollectionSpec{Programs: map[string]*ebpf.ProgramSpec{"p": {Type: programType, Instructions: program}}}
}

func TestHelpers(t *testing.T) {
	got := Helpers(
		oneProgram(ebpf.XDP, asm.Instructions{asm.FnRedirect.Call(), asm.Call.Label("own"), asm.FnTailCall.Call()}),
		oneProgram(ebpf.XDP, asm.Instructions{asm.FnRedirect.Call()}),
		oneProgram(ebpf.SchedCLS, asm.Instructions{asm.FnLoop.Call()}),
	)

	want := map[ebpf.ProgramType][]asm.BuiltinFunc{ebpf.XDP: {asm.FnTailCall, asm.FnRedirect}, ebpf.SchedCLS: {asm.FnLoop}}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("helpers (-want +got):\n%s", diff)
	}
}
