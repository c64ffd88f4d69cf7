package cluster

import (
	"syscall"
	"testing"
)

func TestSlowRemovalWithoutEtcd(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:witness", "rs2:witness", "rs3:server")
	lvs1 := s.Machines[0]
	rs1 := s.Machines[1]
	rs2 := s.Machines[2]
	rs3 := s.Machines[3]

	lvs1.awaitVoters("lvs1", "rs1", "rs2")
	rs3.Fails("drover cluster backup", "run it on a director")
	id := rs1.Status().Self
	rs1.StopAgent(syscall.SIGKILL)
	rs2.StopAgent(syscall.SIGKILL)
	lvs1.Fails("drover cluster remove rs1", "--force")
	lvs1.Run("drover cluster remove --force rs1", "is removed", "without etcd", "no confirmation from rs2", "drover cluster rotate")
	rs3.Await("cat cluster/revoked", id)

	rs2.StartAgent()
	lvs1.awaitVoters("lvs1", "rs2", "rs3")
	lvs1.Await("drover cluster remove " + id + " > out; ! grep warning out")
	s.Settle(lvs1, rs2, rs3)
}
