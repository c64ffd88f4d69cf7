package pins

import (
	"fmt"
	"path/filepath"
	"unsafe"

	"golang.org/x/sys/unix"
)

// LinkTarget returns a pinned link's interface index, or 0 if it has none, and the ID of its
// program. A director polls it, so it makes three system calls where package link makes seven.
func LinkTarget(pin string) (index int, program uint32, err error) {
	path, err := unix.BytePtrFromString(pin)
	if err != nil {
		return 0, 0, err
	}

	get := struct{ path *byte }{path} // this and query are members of union bpf_attr, on a 64-bit CPU
	fd, _, errno := unix.Syscall(unix.SYS_BPF, unix.BPF_OBJ_GET, uintptr(unsafe.Pointer(&get)), unsafe.Sizeof(get))
	if errno != 0 {
		return 0, 0, fmt.Errorf("open the pinned link %s: %w", filepath.Base(pin), errno)
	}
	defer unix.Close(int(fd))

	var info struct{ kind, id, program, _, index uint32 } // the start of struct bpf_link_info, for XDP and TCX
	query := struct {
		fd, size uint32
		info     unsafe.Pointer
	}{uint32(fd), uint32(unsafe.Sizeof(info)), unsafe.Pointer(&info)}

	if _, _, errno := unix.Syscall(unix.SYS_BPF, unix.BPF_OBJ_GET_INFO_BY_FD, uintptr(unsafe.Pointer(&query)), unsafe.Sizeof(query)); errno != 0 {
		return 0, 0, fmt.Errorf("read the pinned link %s: %w", filepath.Base(pin), errno)
	}

	if info.kind != unix.BPF_LINK_TYPE_XDP && info.kind != unix.BPF_LINK_TYPE_TCX {
		return 0, info.program, nil
	}

	return int(info.index), info.program, nil
}
