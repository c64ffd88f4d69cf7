package firewall

import (
	"bytes"
	"os"

	"golang.org/x/sys/unix"
)

// nftUnloaded reports whether nftables is a module that the kernel has not loaded. It has no rules then, and asking
// for them would load it.
func nftUnloaded() bool {
	_, errSys := os.Stat("/sys/module")
	if _, err := os.Stat("/sys/module/nf_tables"); err == nil || errSys != nil {
		return false
	}

	var system unix.Utsname
	if unix.Uname(&system) != nil {
		return false
	}

	modules, _ := os.ReadFile("/lib/modules/" + unix.ByteSliceToString(system.Release[:]) + "/modules.dep") // without it, ask
	return bytes.Contains(modules, []byte("/nf_tables.ko"))
}
