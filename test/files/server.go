package files

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"time"

	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/sshd"
	"github.com/drover-lvs/drover/test/must"
)

// A Server is one machine of a Cluster.
type Server struct {
	must.Shell
	Name string
	Addr netip.Addr
	Home string // holds the folders site and state; scripts run in it
	Site string
	// Program is the drover that StartAgent runs.
	Program string

	c     *Cluster
	sshd  *sshd.Server
	agent *exec.Cmd
}

func (c *Cluster) newServer(name string) *Server {
	home := filepath.Join(c.Folder, name)
	s := &Server{
		Name:    name,
		Addr:    c.Lab.Topology.Addr(name, lab.V4),
		Home:    home,
		Site:    filepath.Join(home, "site"),
		Program: program,
		c:       c,
	}

	s.Shell = must.NewShell(c.t, name, s.Try)
	c.Must(os.MkdirAll(s.Site, 0o755))
	s.startSSH()
	c.t.Cleanup(func() {
		if c.t.Failed() {
			status, _ := s.Try("drover files status")
			log, _ := os.ReadFile(home + ".log")
			c.t.Logf("%s:\n%s%s", name, status, log[max(0, len(log)-3000):])
		}

		s.StopAgent(syscall.SIGKILL)
		s.sshd.Stop()
	})

	return s
}

// Start starts a command on the server. Unlike with Lab.Start, it sees what the test mounts later.
func (s *Server) Start(cmd *exec.Cmd) error {
	cmd.Env = append(cmd.Environ(), "DROVER_CLUSTER_DIR="+s.Home+"/cluster")
	return s.c.Lab.Do(s.Name, cmd.Start)
}

func (s *Server) startSSH() {
	var err error
	s.sshd, err = sshd.Start(s.c.t.Context(), sshd.Options{
		Folder: s.Home + "-ssh",
		Listen: netip.AddrPortFrom(s.Addr, 22),
		Start:  s.Start,
		Env:    []string{"PATH=" + filepath.Dir(program) + ":" + os.Getenv("PATH")},
	})

	s.c.Must(err)
}

// StartAgent starts the agent, and waits until file sync runs.
func (s *Server) StartAgent() {
	s.c.t.Helper()

	log, err := os.OpenFile(s.Home+".log", os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o600)
	s.c.Must(err)
	defer log.Close()

	agent := exec.Command(s.Program, "agent", "-lD", "-f", filepath.Join(s.c.Folder, "drover.conf"), "-i", s.Name, "--state", s.Home+"/state")
	agent.Stdout = log
	agent.Stderr = log
	agent.SysProcAttr = &syscall.SysProcAttr{Setsid: true} // as a service: Linux shares the CPUs out by session
	s.c.Must(s.Start(agent))
	s.agent = agent
	s.Await("drover files status", "site")
}

// StopAgent sends the agent a signal, and waits until it has ended.
func (s *Server) StopAgent(signal syscall.Signal) {
	if s.agent != nil {
		_ = s.agent.Process.Signal(signal)
		_ = s.agent.Wait()
		s.agent = nil
	}
}

// Try runs a bash script on the server, and returns all that it printed.
func (s *Server) Try(script string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()

	var out bytes.Buffer
	cmd := s.c.Lab.Command(ctx, "bash", "-ec", script)
	cmd.Dir = s.Home
	cmd.Stdout = &out
	cmd.Stderr = &out
	cmd.WaitDelay = 10 * time.Second

	err := s.Start(cmd)
	if err == nil {
		err = cmd.Wait()
	}
	if err != nil {
		err = fmt.Errorf("on %s: %s: %w\n%s", s.Name, script, err, &out)
	}

	return out.String(), err
}

// Status returns the status of the tree.
func (s *Server) Status() filesync.TreeStatus {
	s.c.t.Helper()
	var status filesync.Status
	s.c.Must(json.Unmarshal([]byte(s.Run("drover files status --json")), &status))
	return status.Trees[0]
}
