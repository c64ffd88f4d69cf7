package cluster

import (
	"errors"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/test/binary/clock"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// A Machine is one network namespace of a Site, with an agent.
type Machine struct {
	must.Shell
	Name   string
	Addr   netip.Addr // on eth0
	Home   string     // scripts run here
	Config string     // the path of its drover.conf
	Folder string     // its DROVER_CLUSTER_DIR
	Agent  *exec.Cmd  // nil while it is stopped

	site    *Site
	Program string // the drover that it runs
	network netns.NsHandle
}

// Add adds a machine that is in no cluster yet, and starts its agent. lines go into its drover.conf.
func (s *Site) Add(name string, lines ...string) *Machine {
	s.t.Helper()

	home := filepath.Join(s.folder, name)
	m := &Machine{
		Name:    name,
		Addr:    netip.AddrFrom4([4]byte{192, 0, 2, byte(len(s.Machines) + 1)}),
		site:    s,
		Program: Program,
		Home:    home,
		Config:  filepath.Join(home, "drover.conf"),
		Folder:  filepath.Join(home, "cluster"),
	}

	m.Shell = must.NewShell(s.t, m.Name, m.Try)
	s.Machines = append(s.Machines, m)
	s.Must(os.MkdirAll(home, 0o755))
	s.Must(os.WriteFile(m.Config, []byte("agent { }\n"+strings.Join(append(lines, ""), "\n")), 0o644))
	s.Must(clock.Shift(m.clockFile(), 0))
	m.network = s.newNamespace(m.plugIn)
	m.Cut(false)
	s.t.Cleanup(func() {
		if s.t.Failed() {
			log, _ := os.ReadFile(home + ".log")
			s.t.Logf("%s:\n%s", name, log[max(0, len(log)-3000):])
		}
		m.StopAgent(syscall.SIGKILL)
	})

	m.StartAgent()
	return m
}

func (m *Machine) clockFile() string { return m.Home + ".clock" }

func (m *Machine) plugIn() error {
	eth0 := &netlink.Veth{
		LinkAttrs:     netlink.LinkAttrs{Name: "eth0"},
		PeerName:      "to-" + m.Name,
		PeerNamespace: netlink.NsFd(m.site.network),
	}

	address, err := netlink.ParseAddr(m.Addr.String() + "/24")
	if err != nil {
		return err
	}

	lo := &netlink.Device{LinkAttrs: netlink.LinkAttrs{Name: "lo"}}
	return errors.Join(netlink.LinkAdd(eth0), netlink.AddrAdd(eth0, address), netlink.LinkSetUp(eth0), netlink.LinkSetUp(lo))
}

// Cut takes the machine off the switch, or puts it back. Its link stays up, so its packets vanish.
func (m *Machine) Cut(cut bool) {
	m.site.t.Helper()

	m.site.Must(links.In(m.site.network, func() error {
		port, err := netlink.LinkByName("to-" + m.Name)
		if err != nil {
			return err
		}

		if cut {
			return netlink.LinkSetNoMaster(port)
		}

		bridge := &netlink.Bridge{LinkAttrs: netlink.LinkAttrs{Name: "switch"}}
		return errors.Join(netlink.LinkSetMaster(port, bridge), netlink.LinkSetUp(port))
	}))
}

// Do runs f on a thread in the machine's network namespace.
func (m *Machine) Do(f func() error) error { return links.In(m.network, f) }

// Start starts a command on the machine, with the machine's environment.
func (m *Machine) Start(cmd *exec.Cmd) error {
	cmd.Env = append(cmd.Environ(), "DROVER_CLUSTER_DIR="+m.Folder, "NO_PROXY=*", "PATH="+filepath.Dir(m.Program)+":"+filepath.Dir(Program)+":"+os.Getenv("PATH"),
		clock.Variable+"="+m.clockFile())
	if cmd.Dir == "" {
		cmd.Dir = m.Home
	}
	return m.Do(cmd.Start)
}

// StartAgent starts the agent, and waits until it answers.
func (m *Machine) StartAgent() {
	m.site.t.Helper()

	log, err := os.OpenFile(m.Home+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	m.site.Must(err)
	defer log.Close()

	agent := exec.Command(m.Program, "agent", "-l", "-f", m.Config, "-i", m.Name, "--state", m.Home+"/state")
	agent.Stdout = log
	agent.Stderr = log
	agent.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // as a service: Linux shares the CPUs out by session
	m.site.Must(m.Start(agent))
	m.Agent = agent
	m.Await("drover agent status", "running")
}

// StopAgent sends the agent a signal, and waits until it has ended.
func (m *Machine) StopAgent(signal syscall.Signal) {
	if m.Agent != nil {
		_ = m.Agent.Process.Signal(signal)
		_ = m.Agent.Wait()
		m.Agent = nil
	}
}
