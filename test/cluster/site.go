// Package cluster tests the cluster from end to end: the real binary, with an agent and a network namespace for each
// machine. Other tests use its Site to get a cluster.
package cluster

import (
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
	"github.com/drover-lvs/drover/test/tier"
)

// limit bounds each command.
const limit = 90 * time.Second

// Program is the drover that a Site runs. Main sets it; a package with a TestMain of its own sets it there.
var Program string

// Main builds drover, runs a package's tests, and ends the process.
func Main(m *testing.M) {
	need.Root(need.All(m))

	_ = flag.Set("test.parallel", "4") // the tests mostly wait; the command line is parsed later, and wins
	os.Exit(leftover.Tests(building{m}))
}

type building struct{ *testing.M }

func (b building) Run() int {
	flag.Parse()
	if testing.Short() { // every test with a Site is slow
		return b.M.Run()
	}

	Program = filepath.Join(os.TempDir(), "drover")
	if err := binary.Install(Program); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}

	return b.M.Run()
}

// A Site is some machines on one switch, in 192.0.2.0/24. It is removed when the test ends.
type Site struct {
	Machines []*Machine
	t        testing.TB
	folder   string
	network  netns.NsHandle // of the switch
}

// New returns a site without machines. With -short, it skips the test.
func New(t testing.TB) *Site {
	t.Helper()
	tier.Slow(t)

	s := &Site{t: t, folder: t.TempDir()}
	s.network = s.newNamespace(func() error {
		bridge := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "switch"}}
		if err := netlink.LinkAdd(bridge); err != nil {
			return err
		}
		return netlink.LinkSetUp(bridge)
	})

	return s
}

// Up returns a site whose machines are one cluster, with all its voters. Each machine is given as "NAME:ROLE[,ROLE]".
// The first must be a director.
func Up(t testing.TB, machines ...string) *Site {
	t.Helper()

	s := New(t)
	for i, machine := range machines {
		name, roles, _ := strings.Cut(machine, ":")
		m := s.Add(name)
		if i == 0 {
			m.Run("drover cluster init --name " + name + " --address " + m.Addr.String() + " --role " + roles)
		} else {
			m.Join(s.Machines[0], roles)
		}
	}

	s.Settle()
	return s
}

// Settle waits until each of the machines, by default all, finds nothing wrong with the cluster.
func (s *Site) Settle(machines ...*Machine) {
	s.t.Helper()

	if machines == nil {
		machines = s.Machines
	}

	for _, m := range machines {
		m.Await("drover cluster status --check")
	}
}

// Must ends the test at an error.
func (s *Site) Must(err error) {
	s.t.Helper()
	must.NoError(s.t, err)
}

// Eventually polls until check returns no error.
func (s *Site) Eventually(check func() error) {
	s.t.Helper()
	must.Retry(s.t, check)
}

// newNamespace makes a network namespace without a name, and runs setUp in it.
func (s *Site) newNamespace(setUp func() error) (ns netns.NsHandle) {
	s.t.Helper()

	s.Must(namespace.OnOwnThread(func() (err error) {
		if ns, err = netns.New(); err != nil {
			return fmt.Errorf("make a network namespace (needs root): %w", err)
		}
		s.t.Cleanup(func() { ns.Close() })

		return setUp()
	}))

	return ns
}
