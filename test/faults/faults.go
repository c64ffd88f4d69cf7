// Package faults injects faults into the machines of a test's own lab. Each fault returns the
// function that undoes it, so a test can combine several.
package faults

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// A Machine is a network namespace with the processes that a test has started in it.
type Machine struct {
	T       testing.TB
	Name    string
	Address netip.Addr

	Run   func(args ...string) // runs a program in the namespace, and fails the test if that fails
	PIDs  func() []int         // returns the machine's processes that still run
	Kill  func()               // ends them with SIGKILL, and waits for that
	Start func()               // starts them again
}

// Undo ends a fault.
type Undo func()

// All returns an Undo that ends the faults in reverse order.
func All(faults ...Undo) Undo {
	return func() {
		for _, undo := range slices.Backward(faults) {
			undo()
		}
	}
}

var tables atomic.Int64

// drop discards the packets that match an nftables expression. It does so in the receiver, so the sender gets no error.
func (m *Machine) drop(match string) Undo {
	table := fmt.Sprint("inet fault", tables.Add(1))
	m.Run("nft", fmt.Sprintf(`table %s { chain in { type filter hook prerouting priority raw; iifname != "lo" %s drop; }; }`, table, match))
	return func() { m.Run("nft", "delete table "+table) }
}

// Deafen drops what m receives from the given machines, and from all hosts if there are none. What
// m sends still arrives.
func (m *Machine) Deafen(from ...*Machine) Undo {
	if len(from) == 0 {
		return m.drop("")
	}

	var addresses []string
	for _, other := range from {
		addresses = append(addresses, other.Address.String())
	}

	family := "ip"
	if m.Address.Is6() {
		family = "ip6"
	}

	return m.drop(fmt.Sprintf("%s saddr { %s }", family, strings.Join(addresses, ", ")))
}

// Cut drops the packets between m and the others, in both directions.
func (m *Machine) Cut(others ...*Machine) Undo {
	undo := []Undo{m.Deafen(others...)}
	for _, other := range others {
		undo = append(undo, other.Deafen(m))
	}
	return All(undo...)
}

// Unplug drops all IP packets that m sends or receives.
func (m *Machine) Unplug() Undo {
	table := fmt.Sprint("inet fault", tables.Add(1))
	m.Run("nft", fmt.Sprintf(`table %s { chain in { type filter hook prerouting priority raw; iifname != "lo" drop; };
		chain out { type filter hook postrouting priority raw; oifname != "lo" drop; }; }`, table))
	return func() { m.Run("nft", "delete table "+table) }
}

// BlockPort drops the TCP connections between m and other machines that use the port at either end.
func (m *Machine) BlockPort(port int) Undo {
	return All(m.drop(fmt.Sprint("tcp dport ", port)), m.drop(fmt.Sprint("tcp sport ", port)))
}

// PowerOff kills the machine's processes, and lets no peer hear of it. Files keep what was not flushed.
func (m *Machine) PowerOff() Undo {
	plug := m.Unplug()
	m.Kill()
	return All(m.Start, plug)
}

// Freeze stops the machine's processes. Its kernel still accepts connections. When they wake, their clock has jumped.
func (m *Machine) Freeze() Undo {
	var stopped []*os.Process
	for _, pid := range m.PIDs() {
		if p, err := os.FindProcess(pid); err == nil && p.Signal(unix.SIGSTOP) == nil { // p has a pidfd, so a later process is safe
			stopped = append(stopped, p)
		}
	}

	thaw := func() {
		for _, p := range stopped {
			_ = p.Signal(unix.SIGCONT) // another fault may have killed it
			_ = p.Release()
		}
		stopped = nil
	}
	m.T.Cleanup(thaw)

	return thaw
}

// SlowDisk delays each fsync of the machine's processes. It needs strace.
func (m *Machine) SlowDisk(delay time.Duration) Undo {
	args := []string{"-f", "-qq", "-o", os.DevNull, "-e", "trace=fsync,fdatasync", "-e", fmt.Sprint("inject=fsync,fdatasync:delay_enter=", delay.Microseconds())}
	pids := m.PIDs()
	for _, pid := range pids {
		args = append(args, "-p", strconv.Itoa(pid))
	}

	ctx, cancel := context.WithCancel(m.T.Context())
	cmd := exec.CommandContext(ctx, "strace", args...)
	cmd.Cancel = func() error { return cmd.Process.Signal(unix.SIGTERM) }
	cmd.WaitDelay = 10 * time.Second

	if err := cmd.Start(); err != nil {
		m.T.Fatal(err)
	}

	undo := func() {
		cancel()
		_ = cmd.Wait() // it ends by the signal
	}
	m.T.Cleanup(undo)

	for begin := time.Now(); slices.ContainsFunc(pids, untraced); time.Sleep(10 * time.Millisecond) {
		if time.Since(begin) > time.Minute {
			m.T.Fatalf("strace has not attached to the processes of %s", m.Name)
		}
	}

	return undo
}

func untraced(pid int) bool {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	return strings.Contains(string(status), "TracerPid:\t0\n")
}
