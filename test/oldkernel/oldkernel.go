// Package oldkernel makes a new kernel refuse what Linux 4.18 lacks, so that tests reach the
// fallbacks without a virtual machine. It covers system calls and socket options. It can't hide
// flags, netlink attributes or files. BPF keeps working, because tests of files and the database
// need a director, and the host may lack ip_vs.
package oldkernel

import (
	"fmt"
	"runtime"
	"unsafe"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"
)

// Offsets in struct seccomp_data, on a little-endian machine.
const (
	call   = 0
	second = 24
	third  = 32
)

func load(offset uint32) bpf.Instruction { return bpf.LoadAbsolute{Off: offset, Size: 4} }

func fail(errno unix.Errno) bpf.Instruction {
	return bpf.RetConstant{Val: unix.SECCOMP_RET_ERRNO | uint32(errno)}
}

// unless skips the next instructions unless the loaded value passes the test.
func unless(test bpf.JumpTest, value uint32, skip uint8) bpf.Instruction {
	return bpf.JumpIf{Cond: test, Val: value, SkipFalse: skip}
}

// optionsFrom refuses the options of one level from the given number on. The kernel numbers them in order of age.
func optionsFrom(syscall, level, first uint32) []bpf.Instruction {
	return []bpf.Instruction{
		load(call), unless(bpf.JumpEqual, syscall, 5),
		load(second), unless(bpf.JumpEqual, level, 3),
		load(third), unless(bpf.JumpGreaterOrEqual, first, 1), fail(unix.ENOPROTOOPT),
	}
}

func program() []bpf.Instruction {
	all := []bpf.Instruction{
		load(call),
		unless(bpf.JumpGreaterThan, unix.SYS_RSEQ, 1), fail(unix.ENOSYS), // rseq is the newest call of 4.18
		unless(bpf.JumpEqual, unix.SYS_SOCKET, 3),
		load(third), unless(bpf.JumpEqual, unix.IPPROTO_MPTCP, 1), fail(unix.EINVAL),
	}

	for _, syscall := range []uint32{unix.SYS_GETSOCKOPT, unix.SYS_SETSOCKOPT} {
		all = append(all, optionsFrom(syscall, unix.SOL_SOCKET, unix.SO_TXTIME)...)
		all = append(all, optionsFrom(syscall, unix.SOL_NETLINK, unix.NETLINK_GET_STRICT_CHK)...)
		all = append(all, optionsFrom(syscall, unix.SOL_TCP, unix.TCP_TX_DELAY)...)
	}

	return append(all, bpf.RetConstant{Val: unix.SECCOMP_RET_ALLOW})
}

// Enter locks the calling goroutine to its thread for good, and installs a seccomp filter there.
// Processes that the thread starts inherit the filter; other goroutines don't. It needs root.
func Enter() error {
	raw, err := bpf.Assemble(program())
	if err != nil {
		return err
	}

	runtime.LockOSThread()

	filter := unix.SockFprog{Len: uint16(len(raw)), Filter: (*unix.SockFilter)(unsafe.Pointer(&raw[0]))}
	if _, _, errno := unix.Syscall(unix.SYS_SECCOMP, unix.SECCOMP_SET_MODE_FILTER, 0, uintptr(unsafe.Pointer(&filter))); errno != 0 {
		return fmt.Errorf("install a seccomp filter (needs root): %w", errno)
	}

	return nil
}
