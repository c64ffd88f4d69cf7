package pins

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"golang.org/x/sys/unix"
)

// Loopback is lo, which has the same index in every network namespace.
var Loopback = Interface{Name: "lo", Index: 1}

// KeepWitness lets other network namespaces see that the folder's namespace is alive. A pinned link shows that, but a
// clsact filter has no link. The witness is a program that only a filter on lo references, so the kernel frees it with
// the namespace. It never runs, because no packet has the filter's protocol.
func KeepWitness(folder string) error {
	if hasWitness(folder) {
		return nil
	}

	program, err := ebpf.NewProgram(&ebpf.ProgramSpec{
		Name:         "drover_alive",
		Type:         ebpf.SchedCLS,
		Instructions: asm.Instructions{asm.Mov.Imm(asm.R0, -1), asm.Return()}, // TC_ACT_UNSPEC
	})
	if err != nil {
		return fmt.Errorf("load the namespace's witness: %w", err)
	}
	defer program.Close()

	info, err := program.Info()
	if err != nil {
		return fmt.Errorf("look at the namespace's witness: %w", err)
	}

	hook := TCHook{Program: program, Name: witnessName(folder), To: Loopback, Ingress: true}
	if err := addFilter(hook, unix.ETH_P_LOOP); err != nil {
		return fmt.Errorf("attach the namespace's witness: %w", err)
	}

	if err := os.MkdirAll(StateFolder(), 0o700); err != nil {
		return fmt.Errorf("make the state folder: %w", err)
	}

	id, _ := info.ID()
	return os.WriteFile(witnessPath(folder), fmt.Append(nil, id), 0o600)
}

// DropWitness removes the marker filter that KeepWitness put on lo to show that the folder's
// network namespace is alive.
func DropWitness(folder string) error {
	return errors.Join(RemoveTCFilters(witnessName(folder), nil), forgetWitness(folder))
}

func forgetWitness(folder string) error {
	if err := os.Remove(witnessPath(folder)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// hasWitness reports whether the marker program that KeepWitness loaded still exists, which shows that the folder's
// network namespace is alive. A program that we may not open counts as existing.
func hasWitness(folder string) bool {
	text, _ := os.ReadFile(witnessPath(folder)) // no file, no witness
	id, err := strconv.ParseUint(string(text), 10, 32)
	if err != nil {
		return false
	}

	program, err := ebpf.NewProgramFromID(ebpf.ProgramID(id))
	if err == nil {
		program.Close()
	}

	return !errors.Is(err, fs.ErrNotExist)
}

func witnessName(folder string) string { return "drover_alive_" + filepath.Base(folder) }

func witnessPath(folder string) string {
	return filepath.Join(StateFolder(), filepath.Base(folder)+".witness")
}
