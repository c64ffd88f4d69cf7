package system

import (
	"net/netip"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
)

// This file exports the harness to test/system/failover.

// Cluster is a lab of one test.
type Cluster = cluster

// Limit bounds every single command and request of a test.
const Limit = limit

// NewCluster makes a lab that is gone after the test.
func NewCluster(t *testing.T, cfg lab.Config) *Cluster {
	t.Helper()
	return newCluster(t, cfg)
}

// PoolOf is a virtual server of the lab's VIP, with a TCP_CHECK for each server.
func PoolOf(c lab.Config, f lab.Family, more string, servers ...int) string {
	return poolOf(c, f, more, servers...)
}

// Program is drover, built once for the tests of a package.
func Program() string { return program }

// LabPrefix begins the names of this process's network namespaces.
func LabPrefix() string { return labPrefix() }

// Eventually polls until complaint returns "". It keeps its pace, for tests that time a takeover.
func Eventually(t *testing.T, within time.Duration, complaint func() string) time.Duration {
	t.Helper()
	return poll(t, within, shortPause, complaint)
}

// IP runs the program ip.
func IP(t *testing.T, line string) {
	t.Helper()
	ip(t, line)
}

// Prefix formats an address as a /32 or /128 prefix.
func Prefix(a netip.Addr) string { return prefix(a) }

// Try runs a command line in a node.
func (c *cluster) Try(node, line string) (string, error) { return c.try(node, line) }

// Run is like Try, but fails the test on an error.
func (c *cluster) Run(node, line string) string {
	c.t.Helper()
	return c.run(node, line)
}

// Ask sends a request to the VIP and returns the server that answered.
func (c *cluster) Ask(f lab.Family) (server string, err error) {
	server, _, err = c.ask("GET", c.url(f, "/"), nil)
	return server, err
}

// Process returns a node's process.
func (c *cluster) Process(node string) lab.Process {
	c.t.Helper()
	return c.process(node)
}

// Signal sends a signal to a process of the lab. After SIGKILL and SIGSTOP it waits for the effect.
func (c *cluster) Signal(p lab.Process, s unix.Signal) {
	c.t.Helper()
	c.signal(p, s)
}
