package cluster

import "testing"

// TestSlowCopyIsNoMember starts a machine from a member's disk, with another address.
func TestSlowCopyIsNoMember(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server")
	lvs := s.Machines[0]
	original := s.Machines[1]
	copied := s.Add("rs2")
	const elsewhere = "lacks its address in the cluster, 192.0.2.2"

	copied.Run("cp -a " + original.Folder + " " + original.Config + " . ; drover agent reload")
	copied.Await("drover agent status || true", elsewhere)
	join := copied.JoinCommand(lvs, lvs.Token("server"))
	copied.Fails(join, elsewhere)
	copied.Fails("drover cluster leave", elsewhere)
	copied.Fails("drover cluster move", "this is a copy")
	copied.Run("drover cluster leave --force", "still lists rs1")
	copied.Run(join)
	lvs.Run("drover cluster status", "rs1", "rs2")
}
