package pins

import (
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lvs"
)

// CheckPrivileges returns an error that wraps lvs.ErrPermission if the calling thread lacks the capabilities that the
// data path needs (capabilities(7)).
func CheckPrivileges() error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData // bits 0 to 31, and the rest
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return fmt.Errorf("read the capabilities: %w", err)
	}
	return checkCapabilities(uint64(sets[1].Effective)<<32 | uint64(sets[0].Effective))
}

// checkCapabilities checks a set of effective capabilities. CAP_SYS_ADMIN implies CAP_BPF and CAP_PERFMON. Without
// CAP_PERFMON, the verifier rejects the programs' loops and pointer comparisons.
func checkCapabilities(capabilities uint64) error {
	has := func(bit int) bool { return capabilities&(1<<bit) != 0 }
	bpf := has(unix.CAP_SYS_ADMIN) || has(unix.CAP_BPF) && has(unix.CAP_PERFMON)
	if bpf && has(unix.CAP_NET_ADMIN) {
		return nil
	}

	return fmt.Errorf("%w: the data path needs CAP_BPF, CAP_PERFMON and CAP_NET_ADMIN, "+
		"and CAP_SYS_ADMIN to mount its pins", lvs.ErrPermission)
}
