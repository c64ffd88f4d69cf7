// Package files tests file sync from end to end: the real binary, sshd and rsync on the servers of
// a lab. The benchmark uses its Cluster too.
package files

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/internal/lab/sshd"
	"github.com/drover-lvs/drover/test/binary"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/need"
)

// limit bounds each command.
const limit = 90 * time.Second

var (
	program  string // drover, built once
	labsMade atomic.Int32
)

// Main builds drover, runs a package's tests, and ends the process.
func Main(m *testing.M) {
	need.Root(need.All(m))

	_ = flag.Set("test.parallel", "4") // the tests mostly wait; the command line is parsed later, and wins
	os.Exit(leftover.Tests(building{m}))
}

type building struct{ *testing.M }

func (b building) Run() int {
	program = filepath.Join(os.TempDir(), "drover")
	if err := binary.Install(program); err != nil {
		fmt.Fprintln(os.Stderr, err)
		return 1
	}
	return b.M.Run()
}

// A Cluster is some servers that share one drover.conf with the tree "site", whose origin is rs1.
type Cluster struct {
	Lab     *lab.Lab
	Servers []*Server
	Login   sshd.Login // the operator's
	Folder  string
	t       *testing.T
}

// New makes a cluster whose sshd run and whose agents don't yet. tree are more lines for the tree's block.
func New(t *testing.T, servers int, tree ...string) *Cluster {
	t.Helper()

	c := &Cluster{t: t, Folder: t.TempDir()}
	var err error
	c.Lab, err = lab.Up(t.Context(), lab.Config{
		Name:    leftover.Prefix() + strconv.Itoa(int(labsMade.Add(1))),
		Program: program,
		Family:  lab.V4,
	})

	c.Must(err)
	t.Cleanup(func() { c.Must(c.Lab.Down()) })

	var daemons []*sshd.Server
	for _, name := range lab.Servers[:servers] {
		s := c.newServer(name)
		c.Servers = append(c.Servers, s)
		daemons = append(daemons, s.sshd)
	}

	c.Login, err = sshd.NewLogin(t.Context(), filepath.Join(c.Folder, "login"), daemons...)
	c.Must(err)
	c.Configure(tree...)

	return c
}

// Configure writes drover.conf.
func (c *Cluster) Configure(tree ...string) {
	var lines, paths []string
	for _, s := range c.Servers {
		only := "@" + s.Name
		lines = append(lines, "server "+s.Name+" "+s.Addr.String(), only+" authorized_keys "+s.sshd.AuthorizedKeys, only+" host_key "+s.sshd.HostKey)
		paths = append(paths, only+" path "+s.Site)
	}

	text := fmt.Sprintf("files {\n%s\ntree site {\norigin rs1\n%s\n}\n}\n",
		strings.Join(lines, "\n"), strings.Join(append(paths, tree...), "\n"))
	c.Must(os.WriteFile(filepath.Join(c.Folder, "drover.conf"), []byte(text), 0o644))
}

// Start starts the agents and runs drover files setup. It returns what that printed.
func (c *Cluster) Start() string {
	c.t.Helper()
	for _, s := range c.Servers {
		s.StartAgent()
	}
	return c.Setup()
}

// Setup runs drover files setup on the first server.
func (c *Cluster) Setup() string {
	c.t.Helper()
	// The default key exchange costs more than most of the tests.
	return c.Servers[0].Run("drover files setup --ssh 'ssh -o KexAlgorithms=curve25519-sha256 -F " + c.Login.Config + "'")
}

// Must ends the test at an error.
func (c *Cluster) Must(err error) {
	c.t.Helper()
	must.NoError(c.t, err)
}

// Eventually polls until check returns no error.
func (c *Cluster) Eventually(check func() error) {
	c.t.Helper()
	must.Retry(c.t, check)
}

// Same waits until rsync finds no difference between some servers, by default all.
func (c *Cluster) Same(servers ...*Server) {
	c.t.Helper()

	if servers == nil {
		servers = c.Servers
	}

	c.Eventually(func() error {
		for _, s := range servers[1:] {
			// Without -i, a dry run prints nothing anyway. -@-1 compares nanoseconds.
			out, err := exec.Command("rsync", "-aHAXnc", "--delete", "-i", "-@-1", servers[0].Site+"/", s.Site+"/").CombinedOutput()
			if err != nil || len(out) > 0 {
				return fmt.Errorf("%s differs from %s (%v):\n%.2000s", s.Name, servers[0].Name, err, out)
			}
		}

		return nil
	})
}
