package datapath

import (
	"fmt"
	"runtime"
	"unsafe"

	"github.com/cilium/ebpf"
	"golang.org/x/sys/unix"
)

// mapInfo mirrors the start of struct bpf_map_info in linux/bpf.h.
type mapInfo struct {
	_                       [64]byte
	btf, keyType, valueType uint32
	_                       [12]byte
}

// programInfo is struct bpf_prog_info of linux/bpf.h, as Linux 6.1 has it.
type programInfo struct {
	_        uint32
	id       uint32
	tag      [8]byte
	_        [184]byte
	runCount uint64
	_        uint64
	verified uint32 // instructions
	_        [12]byte
}

// readMapInfo reads a map's BTF type IDs, which cilium/ebpf does not expose.
func readMapInfo(m *ebpf.Map) (info mapInfo, err error) {
	if err = readInfo(m.FD(), &info); err != nil {
		err = fmt.Errorf("look at map %s: %w", m, err)
	}
	runtime.KeepAlive(m)
	return info, err
}

// readProgramInfo reads a program's ID, tag and statistics. It is faster than cilium/ebpf, which makes the kernel copy
// all instructions too.
func readProgramInfo(p *ebpf.Program) (info programInfo, err error) {
	if err = readInfo(p.FD(), &info); err != nil {
		err = fmt.Errorf("look at program %s: %w", p, err)
	}
	runtime.KeepAlive(p)
	return info, err
}

// readInfo calls bpf(BPF_OBJ_GET_INFO_BY_FD).
func readInfo[T any](fd int, info *T) error {
	attr := struct {
		fd, length uint32
		info       uint64
	}{uint32(fd), uint32(unsafe.Sizeof(*info)), uint64(uintptr(unsafe.Pointer(info)))}

	var pinner runtime.Pinner // the kernel is given the address as a number
	pinner.Pin(info)
	defer pinner.Unpin()

	_, _, errno := unix.Syscall(unix.SYS_BPF, unix.BPF_OBJ_GET_INFO_BY_FD,
		uintptr(unsafe.Pointer(&attr)), unsafe.Sizeof(attr))
	if errno != 0 {
		return errno
	}

	return nil
}
