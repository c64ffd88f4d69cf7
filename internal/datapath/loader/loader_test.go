package loader

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"

	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

var cellSpec = &ebpf.MapSpec{Type: ebpf.Array, KeySize: 4, ValueSize: 4, MaxEntries: 1}

// adders returns an object whose programs p0, p1, ... return their number plus the value in the map "cell".
func adders(n int) *ebpf.CollectionSpec {
	spec := &ebpf.CollectionSpec{Maps: map[string]*ebpf.MapSpec{"cell": cellSpec}, Programs: map[string]*ebpf.ProgramSpec{}}
	for i := range n {
		spec.Programs[fmt.Sprint("p", i)] = &ebpf.ProgramSpec{Type: ebpf.SocketFilter, Instructions: asm.Instructions{
			asm.LoadMapValue(asm.R1, 0, 0).WithReference("cell"),
			asm.LoadMem(asm.R0, asm.R1, 0, asm.Word),
			asm.Add.Imm(asm.R0, int32(i)),
			asm.Return(),
		}}
	}

	return spec
}

func TestProgramsShareReusedMaps(t *testing.T) {
	need.Root(t)
	cell, err := ebpf.NewMap(cellSpec)
	must.NoError(t, err)
	defer cell.Close()

	const n = 3 * maxParallel
	loaded, err := Load(adders(n), map[string]*ebpf.Map{"cell": cell})
	must.NoError(t, err)
	defer loaded.Close()

	must.NoError(t, cell.Put(uint32(0), uint32(1000)))

	for i := range n {
		got, _, err := loaded.Programs[fmt.Sprint("p", i)].Test(make([]byte, 64))
		if err != nil || got != uint32(1000+i) {
			t.Errorf("p%d returned %d, %v; want %d", i, got, err, 1000+i)
		}
	}
}

func TestRejectedProgramIsNamed(t *testing.T) {
	need.Root(t)
	spec := adders(4)
	spec.Programs["p2"].Instructions = asm.Instructions{asm.Return()} // R0 is not set

	loaded, err := Load(spec, nil)
	var rejected *ebpf.VerifierError
	if loaded != nil || !errors.As(err, &rejected) || !strings.HasPrefix(err.Error(), "program p2: ") {
		t.Errorf("got %v, %v; want the verifier's error for p2", loaded, err)
	}
}
