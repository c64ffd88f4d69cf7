package cluster

import (
	"syscall"
	"testing"

	"github.com/drover-lvs/drover/test/release"
)

// The only voter is of this version, so it checks every request of the old member.
func TestSlowReleasedMember(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director")
	lvs1 := s.Machines[0]
	old := s.Add("rs1")
	old.Run("echo v1:made-up-made-up-made-up-made-up > mariadb.secret; chmod 600 mariadb.secret")
	old.restartAs(release.Program(t, release.V030))
	old.Join(lvs1, "database")
	s.Settle()
	old.fence()
	old.Run("drover cluster backup")
	lvs1.Await("ls cluster/documents", "mariadb.secret")
	old.Run("drover cluster leave", "has left")
}

// TestSlowReleasedVoters upgrades a cluster one voter at a time, and then replaces the keys that
// the old version has made.
func TestSlowReleasedVoters(t *testing.T) {
	t.Parallel()
	s := New(t)
	for _, name := range []string{"lvs1", "rs1", "rs2"} {
		s.Add(name).restartAs(release.Program(t, release.V030))
	}
	lvs1 := s.Machines[0]
	rs1 := s.Machines[1]
	rs2 := s.Machines[2]
	lvs1.Run("drover cluster init --name lvs1 --role director --address " + lvs1.Addr.String())
	rs1.Join(lvs1, "server")
	rs2.Join(lvs1, "server")
	s.Settle()

	last := lvs1.fence()
	for _, upgraded := range []*Machine{rs1, lvs1, rs2} {
		upgraded.restartAs(Program)
		s.Settle()

		for _, m := range s.Machines {
			token := m.fence()
			if token <= last {
				t.Errorf("after the upgrade of %s, %s gets token %d after %d", upgraded.Name, m.Name, token, last)
			}
			last = token
		}
	}
	lvs1.Run("drover cluster rotate; drover cluster rotate-ca", "Replaced sync.key", "Replaced the CA")
	s.Settle()
}

// TestSlowReleasedLocks has members of both versions exclude each other, with a voter of either version.
func TestSlowReleasedLocks(t *testing.T) {
	t.Parallel()

	s := New(t)
	lvs1 := s.Add("lvs1")
	rs1 := s.Add("rs1")
	old := release.Program(t, release.V040)

	lvs1.restartAs(old)
	lvs1.Run("drover cluster init --name lvs1 --role director --address " + lvs1.Addr.String())
	rs1.Join(lvs1, "server")

	for _, voter := range []string{old, Program} {
		lvs1.restartAs(voter)
		s.Settle()

		for holder, other := range map[string]string{old: Program, Program: old} {
			rs1.Run(holder+" lock -n job "+other+" lock -n -E 9 job true || echo status $?", "status 9")
			rs1.Run(holder + " lock -n -s job " + other + " lock -n -s job true")
		}
	}
}

// restartAs restarts the agent with another program.
func (m *Machine) restartAs(program string) {
	m.site.t.Helper()
	m.StopAgent(syscall.SIGTERM)
	m.Program = program
	m.StartAgent()
}
