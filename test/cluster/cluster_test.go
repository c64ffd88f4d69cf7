package cluster

import (
	"context"
	"fmt"
	"os"
	"regexp"
	"slices"
	"strconv"
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

func TestMain(m *testing.M) {
	if !slices.Equal(os.Args[1:], []string{revokeCommand}) {
		Main(m)
	} else if err := revokeOwnLeases(context.Background()); err != nil {
		panic(err)
	}
}

// voters returns the names of the machines that vote, and that of the leader.
func voters(m *Machine) (names []string, leader string) {
	for _, member := range m.Status().Members {
		if member.Vote == status.VoteLeader {
			leader = member.Name
		}
		if member.Vote == status.VoteLeader || member.Vote == status.VoteVoter {
			names = append(names, member.Name)
		}
	}

	slices.Sort(names)
	return names, leader
}

func (m *Machine) awaitVoters(want ...string) {
	m.site.t.Helper()

	m.site.Eventually(func() error {
		if got, _ := voters(m); !slices.Equal(got, want) {
			return fmt.Errorf("%s sees the voters %v, want %v", m.Name, got, want)
		}
		return nil
	})
}

// memory returns a field of the agent's /proc/PID/status, in MB.
func (m *Machine) memory(field string) int {
	text, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", m.Agent.Process.Pid))
	m.site.Must(err)
	kB, err := strconv.Atoi(regexp.MustCompile(field + `:\s+(\d+)`).FindStringSubmatch(string(text))[1])
	m.site.Must(err)
	return kB * 1024 / 1e6
}

func TestSlowVotersFollowMembers(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server")
	lvs1, rs1 := s.Machines[0], s.Machines[1]
	rs1.Run("drover cluster status", "2 machines and 1 voter", "Two machines need a third as witness")
	rs1.Fails("drover cluster token", "only a director")
	lvs1.Fails("drover cluster leave", "last director", "still a member")

	rs2, lvs2 := s.Add("rs2"), s.Add("lvs2")
	outside := lvs2.memory("VmRSS")
	rs2.Join(lvs1, "server")
	lvs1.awaitVoters("lvs1", "rs1", "rs2")
	lvs2.Join(lvs1, "director") // it takes the seat of the server with the slower disk
	s.Settle()
	t.Log(lvs1.Run("drover cluster status"))
	if names, _ := voters(lvs1); slices.Contains(names, "rs2") {
		rs1, rs2 = rs2, rs1 // from here on, rs1 is the server that votes
	}

	lvs1.awaitVoters("lvs1", "lvs2", rs1.Name)
	t.Logf("resident MB: outside %d, client %d, voters %d and %d",
		outside, rs2.memory("VmRSS"), lvs1.memory("VmHWM"), lvs2.memory("VmHWM"))
	if added := lvs1.memory("VmHWM") - outside; added > 80 {
		t.Errorf("a voter adds %d MB, want at most 80", added)
	}

	rs1.Run("drover cluster leave", rs1.Name+" has left")
	rs1.Run(`test -z "$(ls cluster)"`)
	lvs2.awaitVoters("lvs1", "lvs2", rs2.Name)

	lvs1.Run("drover cluster leave") // the founder and its CA are not special
	lvs2.awaitVoters("lvs2")
	rs1.Join(lvs2, "witness")
	rs1.awaitVoters("lvs2", "rs1", "rs2")
	s.Settle(rs1, rs2, lvs2)
}

func TestSlowLeaderDies(t *testing.T) {
	t.Parallel()
	s := Up(t, "lvs1:director", "lvs2:director", "lvs3:director")
	_, leader := voters(s.Machines[0])
	i := slices.IndexFunc(s.Machines, func(m *Machine) bool { return m.Name == leader })
	dead, other := s.Machines[i], s.Machines[(i+1)%3]
	dead.StopAgent(syscall.SIGKILL)
	other.Fails("drover cluster status --check", dead.Name)
	other.Await("drover cluster pause")
	other.Await("drover cluster status", dead.Name+" is away", "The cluster is paused")

	dead.Run("rm -r cluster/etcd") // it comes back without its data, and gets a new seat
	dead.StartAgent()
	dead.Await("drover cluster resume")
	s.Settle()

	// It is reinstalled.
	id := dead.Status().Self
	dead.StopAgent(syscall.SIGKILL)
	dead.Run("rm -r cluster")
	dead.StartAgent()
	join := dead.JoinCommand(other, other.Token("director"))
	dead.Fails(join, "--replace "+id)
	dead.Run(join + " --replace " + id)
	s.Settle()
}

func TestSlowFiveVoters(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server", "rs2:server", "rs3:server", "rs4:server")
	lvs1, rs1 := s.Machines[0], s.Machines[1]
	const ask = "echo 'cluster { voters 5 }' > drover.conf; drover agent reload"
	rs1.Run(ask) // only directors decide
	lvs1.Run("drover cluster pause; drover cluster resume; drover cluster status --check", "3 voters")
	lvs1.Run(ask)
	lvs1.awaitVoters("lvs1", "rs1", "rs2", "rs3", "rs4")
}
