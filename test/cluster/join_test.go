package cluster

import (
	"fmt"
	"strings"
	"syscall"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// files returns the checksums of a machine's configuration and cluster folder, without what changes by itself.
func (m *Machine) files() string {
	return m.Run(`ls -d cluster || true; find drover.conf cluster/documents -type f -exec sha256sum {} + | sort`)
}

func TestSlowRefusedJoinChangesNothing(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director")
	lvs1 := s.Machines[0]
	rs1 := s.Add("rs1")
	rs2 := s.Add("rs2")
	other := s.Add("other")
	other.Run("drover cluster init --name other", "drover cluster join "+other.Addr.String())
	other.Fails("drover cluster init", "in a cluster already")

	expired := lvs1.Token("server", "--ttl 1s")
	used := lvs1.Token("server")
	good := lvs1.Token("server")

	rs1.Run(rs1.JoinCommand(lvs1, used))
	lvs1.Await("sleep 1; drover cluster secrets", "sync.key") // the first token is over a second old, and upkeep has written what it will

	for _, row := range []struct{ name, command, want string }{
		{"used", rs2.JoinCommand(lvs1, used), "has been used"},
		{"expired", rs2.JoinCommand(lvs1, expired), "has expired"},
		{"foreign", rs2.JoinCommand(lvs1, other.Token("director")), "another cluster"},
		{"at another cluster", rs2.JoinCommand(other, good), "another cluster"},
		{"damaged", rs2.JoinCommand(lvs1, good[:60]), "token is damaged"},
		{"name in use", rs2.JoinCommand(lvs1, good) + " --name rs1", "--replace m-"},
		{"address of another machine", rs2.JoinCommand(lvs1, good) + " --address " + rs1.Addr.String(), "an address of this machine"},
		{"closed port", fmt.Sprintf("drover cluster join %s:7000 %s --name rs2", lvs1.Addr, good), "can't reach the director"},
		{"mistake in the file", "echo 'clutser { }' > bad.conf; " + rs2.JoinCommand(lvs1, good) + " -f bad.conf", "bad.conf:1"},
	} {
		before := lvs1.files() + rs2.files()
		rs2.Fails(row.command, row.want)
		if diff := cmp.Diff(before, lvs1.files()+rs2.files()); diff != "" {
			t.Errorf("%s: files (-before +after):\n%s", row.name, diff)
		}
	}

	// The agent refuses its reload, for a mistake that only it sees, after the director has taken the machine in.
	rs2.Run("echo '@rs2 clutser { }' >> drover.conf")
	before := rs2.files()
	rs2.Fails(rs2.JoinCommand(lvs1, lvs1.Token("server")), "clutser", "token is used up")
	if members := lvs1.Status().Members; len(members) != 2 || rs2.files() != before {
		t.Errorf("a failed join has left the members %v, and the files\n%s", members, rs2.files())
	}

	rs2.Run("sed -i /clutser/d drover.conf; echo "+good+" | "+rs2.JoinCommand(lvs1, "-"), "rs2 has joined as server")
}

func TestSlowRemovedMachineIsCutOff(t *testing.T) {
	t.Parallel()
	s := Up(t, "lvs1:director", "lvs2:director", "rs1:server")
	lvs1 := s.Machines[0]
	lvs2 := s.Machines[1]
	rs1 := s.Machines[2]
	lvs2.Await("cmp sync.key ../lvs1/sync.key")
	rs1.Run("test ! -e sync.key")
	rs2 := s.Add("rs2")
	rs2.Join(lvs1, "server")

	// A frozen machine closes nothing itself. It keeps its key, too.
	connections := "ss -Htn state established '( sport = :7421 )' dst " + rs1.Addr.String()
	lvs1.Run(connections, rs1.Addr.String())
	rs1.Run("cp -a cluster kept")
	s.Must(rs1.Agent.Process.Signal(syscall.SIGSTOP))
	lvs2.Await("drover cluster remove --force rs1", "is removed")
	for _, m := range []*Machine{lvs1, lvs2} {
		m.Await(`test -z "$(` + connections + `)"`)
	}
	lvs1.awaitVoters("lvs1", "lvs2", "rs2")
	rs1.Fails("DROVER_CLUSTER_DIR=kept drover cluster backup")

	s.Must(rs1.Agent.Process.Signal(syscall.SIGCONT))
	rs1.Await(`test -z "$(ls cluster)"`)
	if out := lvs1.Run("drover cluster backup --list"); !strings.Contains(out, "-change.db") {
		t.Errorf("no backup was made for the change:\n%s", out)
	}
	s.Settle(lvs1, lvs2, rs2)
}
