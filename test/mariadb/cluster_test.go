package mariadb_test

import (
	"context"
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/faults"
)

const etcdPort = 7421

// An autoSite is a site with failover auto, in a cluster of the director's machine and the database servers.
type autoSite struct {
	*site
	director *node // it has an agent, and no MariaDB
	machines map[*node]*faults.Machine
}

// newAutoSite turns failover auto on for a running site, as the guide does. more goes into the mariadb block.
func newAutoSite(t *testing.T, servers int, more string) *autoSite {
	return newAutoSiteWith(t, options{servers: servers}, more)
}

func newAutoSiteWith(t *testing.T, o options, more string) *autoSite {
	s := &autoSite{site: newSite(t, o), machines: map[*node]*faults.Machine{}}
	port, _ := s.lab.Topology.Port(lab.Director, "front")
	d := &node{site: s.site, program: s.nodes[0].program, name: "lb", host: lab.Director, addr: port.Addrs[0].Addr(), dir: filepath.Join(s.folder, "lb")}
	s.director = d
	s.must(os.Mkdir(d.dir, 0o700))
	d.write("drover.conf", "cluster {\n}\n")
	d.startAgent()
	t.Cleanup(d.stopAgent)

	d.awaitAgent()
	d.cluster("init", "-f", d.path("drover.conf"), "--address", d.addr.String(), "--name", d.name, "--role", "director")

	for _, n := range s.nodes {
		n.stopAgent()
		n.write("drover.conf", strings.Replace(n.read("drover.conf"), "{\n", "{\nfailover auto\n"+more+"\n", 1)+"cluster {\n}\n")
		n.startAgent()
		n.awaitAgent()
		if n == s.nodes[0] {
			s.contains(n.ok("status"), "db1 is in no cluster")
		}

		s.await("a quorum", func() bool { // etcd may still be adding the last voter
			out, _ := s.lab.Exec(t.Context(), d.host, "env", d.clusterVariable(), "drover", "cluster", "status", "--json")
			return regexp.MustCompile(`"quorum": ?true`).Match(out)
		})

		token := regexp.MustCompile(`d1\.\S+`).FindString(d.cluster("token", "--role", "database"))
		n.cluster("join", d.addr.String(), token, "-f", n.path("drover.conf"), "--address", n.addr.String(), "--name", n.name)
		if n == s.nodes[0] {
			s.contains(strings.Join(strings.Fields(n.ok("status")), " "), "need a third as witness")
		}
	}

	for _, n := range append([]*node{d}, s.nodes...) {
		s.machines[n] = n.machine(n != d)
	}

	return s
}

func (n *node) awaitAgent() {
	n.await("the agent of "+n.name, func() bool {
		_, err := n.lab.Exec(n.t.Context(), n.host, "drover", "agent", "status")
		exit, ran := errors.AsType[*exec.ExitError](err)
		return err == nil || ran && exit.ExitCode() == 1 && !strings.Contains(err.Error(), "no agent")
	})
}

// cluster runs `drover cluster`, and returns what it prints.
func (n *node) cluster(args ...string) string {
	n.t.Helper()
	return n.in(n.host, append([]string{"env", n.clusterVariable(), "drover", "cluster"}, args...)...)
}

func (n *node) clusterVariable() string { return "DROVER_CLUSTER_DIR=" + n.path("cluster") }

// command returns a drover command with the node's identity.
func (n *node) command(ctx context.Context, args ...string) *exec.Cmd {
	cmd := n.lab.Command(ctx, n.program, args...)
	cmd.Env = append(cmd.Env, n.clusterVariable())
	return cmd
}

func (n *node) killAgent() {
	if n.agent != nil {
		n.must(n.agent.Process.Kill())
		_ = n.agent.Wait() // it reports the signal
		n.agent = nil
	}
}

func (n *node) machine(database bool) *faults.Machine {
	return &faults.Machine{
		T: n.t, Name: n.name, Address: n.addr,
		Run: func(args ...string) { n.in(n.host, args...) },
		PIDs: func() (pids []int) {
			if n.agent != nil {
				pids = append(pids, n.agent.Process.Pid)
			}
			if pid := n.pid(); pid > 0 {
				pids = append(pids, pid)
			}

			return pids
		},
		Kill: func() {
			n.killAgent()
			if database {
				n.kill()
			}
		},
		Start: func() {
			n.startAgent()
			if database {
				n.start()
			}
		},
	}
}

func (s *autoSite) machinesOf(nodes ...*node) (list []*faults.Machine) {
	for _, n := range nodes {
		list = append(list, s.machines[n])
	}
	return list
}

func (s *autoSite) everyMachine() []*faults.Machine {
	return append(s.machinesOf(s.nodes...), s.machines[s.director])
}

// loseQuorum cuts every machine off from etcd on all others.
func (s *autoSite) loseQuorum() faults.Undo {
	var undo []faults.Undo
	for _, m := range s.everyMachine() {
		undo = append(undo, m.BlockPort(etcdPort))
	}
	return faults.All(undo...)
}

// awaitReason waits until the node's status says why Drover does not fail over.
func (n *node) awaitReason(why string) {
	n.t.Helper()
	n.await("the reason "+why, func() bool { return strings.Contains(n.status().Failover.Reason, why) })
}

func (n *node) epoch() string { return n.sql("SELECT epoch FROM drover.state") }
