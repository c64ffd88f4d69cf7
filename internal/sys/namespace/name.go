package namespace

import (
	"cmp"
	"os"
	"path/filepath"
)

// Host is the name of the machine's own network namespace.
const Host = "host"

// Container is the name of the network namespace in which a container's first process runs.
const Container = "container"

// Name returns a name for the calling thread's network namespace that is stable across reboots: "host", "netns-NAME"
// for a namespace of ip netns, or "container". It returns "" if there is no such name, as after unshare.
func Name() string {
	// This sysctl exists only in the initial network namespace.
	if _, err := os.Stat("/proc/sys/net/core/netdev_budget"); err == nil {
		return Host
	}

	own, err := os.Stat("/proc/thread-self/ns/net")
	if err != nil {
		return ""
	}

	names, _ := filepath.Glob("/run/netns/*") // the pattern is valid
	for _, name := range names {
		if info, err := os.Stat(name); err == nil && os.SameFile(own, info) {
			return "netns-" + filepath.Base(name)
		}
	}

	if sharedWithInit() {
		return Container
	}

	return ""
}

// sharedWithInit reports whether process 1 is in the calling thread's network namespace. It compares a file that each
// namespace has its own copy of, because reading /proc/1/ns/net takes a capability that a service may lack.
func sharedWithInit() bool {
	own, err := os.Stat("/proc/thread-self/net/dev")
	if err != nil {
		return false
	}
	first, err := os.Stat("/proc/1/net/dev")
	return err == nil && os.SameFile(own, first)
}

// NodeVariable is the environment variable in which a lab passes a program the name of its node.
const NodeVariable = "DROVER_LAB_NODE"

// Machine returns the name by which an operator knows this machine, or "". The nodes of a lab share the host's name, so
// there it returns the node's.
func Machine() string {
	host, _ := os.Hostname()
	return cmp.Or(os.Getenv(NodeVariable), host)
}
