package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"golang.org/x/sys/unix"
)

// A relay stands between a driver and our XDP program, if the driver may reset its link to replace a program. It only
// makes a tail call. An upgrade then changes the relay's program array, and the driver knows nothing of it.

// RelayPrefix is the name prefix of a relay's pinned program array. The name of the link's pin follows.
const RelayPrefix = "relay_"

func relayPin(linkPin string) string {
	return filepath.Join(filepath.Dir(linkPin), RelayPrefix+filepath.Base(linkPin))
}

// withRelay calls attach with a new relay to the program, and keeps the relay's array if that succeeds.
func withRelay(program *ebpf.Program, linkPin string, attach func(relay *ebpf.Program) error) error {
	array, err := ebpf.NewMap(&ebpf.MapSpec{Type: ebpf.ProgramArray, KeySize: 4, ValueSize: 4, MaxEntries: 1})
	if err != nil {
		return fmt.Errorf("create a relay: %w", err)
	}
	defer array.Close()

	relay, err := loadRelay(program, array)
	if err != nil {
		return fmt.Errorf("load a relay: %w", err)
	}
	defer relay.Close()

	// The array comes first, because the kernel empties one that has no pin.
	if err := errors.Join(dropRelay(linkPin), array.Pin(relayPin(linkPin))); err != nil {
		return fmt.Errorf("pin a relay: %w", err)
	}
	if err := attach(relay); err != nil {
		return errors.Join(err, dropRelay(linkPin))
	}
	return nil
}

func loadRelay(program *ebpf.Program, array *ebpf.Map) (*ebpf.Program, error) {
	const pass = 2 // XDP_PASS: TC takes the frame

	info, err := program.Info()
	if err != nil {
		return nil, err
	}
	if err := array.Put(uint32(0), program); err != nil {
		return nil, err
	}

	return ebpf.NewProgram(&ebpf.ProgramSpec{
		Name:       info.Name, // by which other commands know whose program it is
		Type:       ebpf.XDP,
		AttachType: ebpf.AttachXDP,
		Flags:      unix.BPF_F_XDP_HAS_FRAGS,
		License:    "Dual BSD/GPL",
		Instructions: asm.Instructions{
			asm.LoadMapPtr(asm.R2, array.FD()),
			asm.Mov.Imm(asm.R3, 0),
			asm.FnTailCall.Call(),
			asm.Mov.Imm(asm.R0, pass),
			asm.Return(),
		},
	})
}

// updateRelay replaces the program in a link's relay, and reports whether the link has a relay.
func updateRelay(linkPin string, program *ebpf.Program) (bool, error) {
	array, err := ebpf.LoadPinnedMap(relayPin(linkPin), nil)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	if err != nil {
		return false, fmt.Errorf("open the relay of %s: %w", filepath.Base(linkPin), err)
	}
	defer array.Close()

	runs, err := runsRelay(linkPin, array)
	if !runs || err != nil {
		return false, err
	}
	return true, array.Put(uint32(0), program)
}

// runsRelay reports whether a link's program uses the array. A command may have been killed before
// it attached the relay.
func runsRelay(linkPin string, array *ebpf.Map) (bool, error) {
	_, id, err := LinkTarget(linkPin)
	if err != nil {
		return false, err
	}
	program, err := ebpf.NewProgramFromID(ebpf.ProgramID(id))
	if errors.Is(err, fs.ErrPermission) { // it needs CAP_SYS_ADMIN
		return false, nil // a new relay is right in any case, at the price of a reset
	}
	if err != nil {
		return false, fmt.Errorf("open the program of %s: %w", filepath.Base(linkPin), err)
	}
	defer program.Close()

	programInfo, programErr := program.Info()
	arrayInfo, arrayErr := array.Info()
	if err := errors.Join(programErr, arrayErr); err != nil {
		return false, fmt.Errorf("look at the relay of %s: %w", filepath.Base(linkPin), err)
	}

	used, _ := programInfo.MapIDs()
	own, _ := arrayInfo.ID()
	return len(used) == 1 && used[0] == own, nil
}

func dropRelay(linkPin string) error {
	if err := os.Remove(relayPin(linkPin)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}
