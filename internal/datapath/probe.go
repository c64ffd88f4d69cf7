package datapath

import (
	"errors"
	"fmt"
	"slices"

	"github.com/cilium/ebpf"
	"github.com/cilium/ebpf/asm"
	"github.com/cilium/ebpf/btf"
	"github.com/cilium/ebpf/features"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath/pins"
	"github.com/drover-lvs/drover/internal/lvs"
)

// A feature is a kernel capability that the data path requires.
type feature struct {
	name, purpose string
	probe         func() error // ebpf.ErrNotSupported if the kernel lacks it
}

// kernelFeatures lists the required features. Each is probed by trying it, never inferred from the kernel version,
// because distributions backport and disable features.
var kernelFeatures = slices.Concat(basicFeatures, mapFeatures(), helperFeatures(features.HaveProgramHelper))

// basicFeatures come first, because their names say the most about an old kernel.
var basicFeatures = []feature{
	{"XDP programs", "everything", func() error { return features.HaveProgramType(ebpf.XDP) }},
	{"BTF", "maps that hold timers", probeBTF},
	{"BPF timers", "expiry of connections", func() error {
		return features.HaveProgramHelper(ebpf.Syscall, asm.FnTimerInit)
	}},
	{"tail calls", "schedulers", func() error { return features.HaveMapType(ebpf.ProgramArray) }},
	{"mmapable arrays", "listing connections", func() error {
		return features.HaveMapFlag(features.BPF_F_MMAPABLE)
	}},
	{"BPF atomics", "the connection table", probeAtomics},
	{"XDP fragments", "jumbo frames", probeFragments},
	{"tail calls beside functions", "the stages of a packet; they need the JIT compiler", probeTailCallBesideFunction},
}

// probeKernel returns an error if the data path can't be loaded, with one line per missing feature. Without privileges
// nothing can be probed, so it then returns only an error that wraps lvs.ErrPermission.
func probeKernel() error {
	if err := pins.CheckPrivileges(); err != nil {
		return err
	}
	return probeFeatures(kernelFeatures)
}

// Probe returns an error that names every required feature the kernel lacks. It returns nil if this process lacks the
// privileges to probe.
func Probe() error {
	if err := probeKernel(); err != nil && !errors.Is(err, lvs.ErrPermission) {
		return err
	}
	return nil
}

// Lacks returns the name of the first required feature that the kernel does not have, or "" if it
// has all, or if the probes can't tell.
func Lacks() string {
	if pins.CheckPrivileges() != nil {
		return ""
	}

	// Before Linux 5.11 the probes count as locked memory, and would fail with EPERM under systemd's limit.
	var limit unix.Rlimit
	if unix.Getrlimit(unix.RLIMIT_MEMLOCK, &limit) == nil &&
		unix.Setrlimit(unix.RLIMIT_MEMLOCK, &unix.Rlimit{Cur: unix.RLIM_INFINITY, Max: unix.RLIM_INFINITY}) == nil {
		defer unix.Setrlimit(unix.RLIMIT_MEMLOCK, &limit) //nolint:errcheck // lowering it is always allowed
	}

	return firstLacking(kernelFeatures)
}

func firstLacking(list []feature) string {
	for _, f := range list {
		switch err := f.probe(); {
		case errors.Is(err, ebpf.ErrNotSupported):
			return f.name
		case errors.Is(err, unix.ENOSYS):
			return "BPF"
		}
	}

	return ""
}

func probeFeatures(list []feature) error {
	var missing []error
	for _, f := range list {
		err := f.probe()
		switch {
		case err == nil:
		case errors.Is(err, ebpf.ErrNotSupported):
			missing = append(missing, fmt.Errorf("the kernel lacks %s (needed for %s); Linux 6.1 has it",
				f.name, f.purpose))
		case errors.Is(err, unix.ENOSYS):
			return errors.New("the kernel lacks BPF (needed for everything); Linux 6.1 has it if it is built with CONFIG_BPF_SYSCALL")
		case errors.Is(err, unix.EPERM):
			return fmt.Errorf("%w: the kernel does not let this process use %s", lvs.ErrPermission, f.name)
		default:
			missing = append(missing, fmt.Errorf("probe the kernel for %s (needed for %s): %w", f.name, f.purpose, err))
		}
	}

	return errors.Join(missing...)
}

// probeBTF checks for BTF support by loading a single integer type.
func probeBTF() error {
	builder, err := btf.NewBuilder([]btf.Type{&btf.Int{Name: "probe", Size: 4}}, nil)
	if err != nil {
		return err
	}

	handle, err := btf.NewHandle(builder)
	if err != nil {
		return err
	}

	return handle.Close()
}

// probeAtomics loads a program that compares and swaps, and exchanges, 8 bytes of its stack.
func probeAtomics() error {
	return probeProgram(0, asm.Instructions{
		asm.Mov.Imm(asm.R0, 0),
		asm.Mov.Imm(asm.R1, 1),
		asm.StoreMem(asm.RFP, -8, asm.R0, asm.DWord),
		asm.CmpXchg.Mem(asm.RFP, asm.R1, asm.DWord, -8),
		asm.Xchg.Mem(asm.RFP, asm.R1, asm.DWord, -8),
		asm.Mov.Imm(asm.R0, 0),
		asm.Return(),
	})
}

// probeTailCallBesideFunction loads a program that makes a tail call and calls a function. Only a JIT compiler can run
// that, and arm64's can since Linux 6.0.
func probeTailCallBesideFunction() error {
	stages, err := ebpf.NewMap(&ebpf.MapSpec{Type: ebpf.ProgramArray, KeySize: 4, ValueSize: 4, MaxEntries: 1})
	if errors.Is(err, unix.EINVAL) {
		return ebpf.ErrNotSupported
	}
	if err != nil {
		return err
	}
	defer stages.Close()

	return probeProgram(0, asm.Instructions{
		asm.LoadMapPtr(asm.R2, stages.FD()),
		asm.Mov.Imm(asm.R3, 0),
		asm.FnTailCall.Call(),
		asm.Call.Label("function"),
		asm.Return(),
		asm.Mov.Imm(asm.R0, 0).WithSymbol("function"),
		asm.Return(),
	})
}

// probeFragments loads a program that takes packets of several buffers (SEC("xdp.frags")).
func probeFragments() error { return probeFlag(unix.BPF_F_XDP_HAS_FRAGS) }

func probeFlag(flag uint32) error {
	return probeProgram(flag, asm.Instructions{asm.Mov.Imm(asm.R0, 2), asm.Return()})
}

// errJITRefuses is the kernel's internal ENOTSUPP, with which it refuses a program that its JIT
// compiler can't translate.
const errJITRefuses = unix.Errno(524)

// probeProgram tries to load an XDP program. The kernel returns EINVAL for unknown flags and instructions. That and
// errJITRefuses become ebpf.ErrNotSupported.
func probeProgram(flags uint32, instructions asm.Instructions) error {
	spec := &ebpf.ProgramSpec{Type: ebpf.XDP, Flags: flags, License: "Dual BSD/GPL", Instructions: instructions}
	program, err := ebpf.NewProgramWithOptions(spec, ebpf.ProgramOptions{LogDisabled: true})
	if errors.Is(err, unix.EINVAL) || errors.Is(err, errJITRefuses) {
		return ebpf.ErrNotSupported
	}
	if err != nil {
		return err
	}

	return program.Close()
}
