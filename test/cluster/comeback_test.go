package cluster

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"syscall"
	"testing"
)

func (m *Machine) renumber() {
	old := m.Addr
	m.Addr = netip.AddrFrom4([4]byte{192, 0, 2, old.As4()[3] + 20})
	m.Run(fmt.Sprintf("ip address del %v/24 dev eth0; ip address add %v/24 dev eth0", old, m.Addr))
}

// moveAsAdvised types the command that the status names.
func (m *Machine) moveAsAdvised() {
	m.renumber()
	m.Fails("drover cluster status --check", "drover cluster move")
	m.Await("drover cluster move", "is at "+m.Addr.String()) // the others may be electing a leader
}

func TestSlowMachinesMove(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server", "rs2:server")
	lvs, rs1 := s.Machines[0], s.Machines[1]
	for _, m := range []*Machine{rs1, lvs} {
		m.moveAsAdvised()
		lvs.awaitVoters("lvs1", "rs1", "rs2")
		s.Settle()
	}

	before := rs1.fence()

	t.Log("the whole site moves")
	for _, m := range s.Machines {
		m.renumber()
	}

	lvs.Fails("drover cluster move", "--force")
	lvs.Run("drover cluster move --force", "paused")

	for _, m := range s.Machines[1:] {
		m.Await("drover cluster move --director " + lvs.Addr.String())
	}

	lvs.Await("drover cluster resume")
	lvs.awaitVoters("lvs1", "rs1", "rs2")
	s.Settle()
	if rs1.fence() <= before {
		t.Error("a fencing token has gone back")
	}
}

func TestSlowOnlyVoterMoves(t *testing.T) {
	t.Parallel()

	s := Up(t, "lvs1:director", "rs1:server")
	s.Machines[0].moveAsAdvised()
	s.Settle()
	if s.Machines[1].Status().Paused {
		t.Error("the cluster is paused")
	}
}

// failSyncs makes the agent's disk fail until etcd ends the agent. It then starts the agent, as systemd does.
func (m *Machine) failSyncs(errno string) {
	strace := exec.Command("strace", "-fqo", os.DevNull, "-p", fmt.Sprint(m.Agent.Process.Pid), "-e", "trace=fdatasync", "-e", "inject=fdatasync:error="+errno)
	m.site.Must(strace.Start())
	m.Await("timeout 5 drover lock job -- true || true; grep zombie /proc/" + fmt.Sprint(m.Agent.Process.Pid) + "/status")
	m.StopAgent(syscall.SIGKILL)
	_ = strace.Wait() // it ends with the agent
	m.StartAgent()
}

func TestSlowDiskErrors(t *testing.T) {
	t.Parallel()

	s := New(t)
	lvs := s.Add("lvs1")
	s.Must(os.Mkdir(lvs.Folder, 0o700))
	s.Must(syscall.Mount("tmpfs", lvs.Folder, "tmpfs", 0, "size=256m,mode=700"))
	t.Cleanup(func() { s.Must(syscall.Unmount(lvs.Folder, syscall.MNT_DETACH)) })

	lvs.Run("drover cluster init --name lvs1 --address " + lvs.Addr.String())
	last := lvs.fence()
	recovers := func() {
		t.Helper()

		s.Settle()
		before := last
		last = lvs.fence()
		if last <= before {
			t.Error("a fencing token has gone back")
		}
	}

	t.Log("the only voter's disk fills up")
	lvs.Run("fallocate -l 110M cluster/filler")
	lvs.Await("drover cluster status", "the disk is full")
	lvs.Run("rm cluster/filler")
	recovers()

	for _, errno := range []string{"ENOSPC", "EIO"} {
		lvs.failSyncs(errno)
		recovers()
	}

	t.Log("it is read-only, as ext4 is after an error")
	lvs.StopAgent(syscall.SIGKILL)
	s.Must(syscall.Mount("", lvs.Folder, "", syscall.MS_REMOUNT|syscall.MS_RDONLY, ""))
	lvs.StartAgent()
	lvs.Await("drover cluster status", "read-only")
	s.Must(syscall.Mount("", lvs.Folder, "", syscall.MS_REMOUNT, ""))
	recovers()

	t.Log("one of three voters does not trust its data after an error")
	s.Add("rs1").Join(lvs, "server")
	s.Add("rs2").Join(lvs, "server")
	lvs.awaitVoters("lvs1", "rs1", "rs2")
	s.Machines[1].failSyncs("EIO")
	s.Machines[1].Await("cat ../rs1.log", "fetched from the other voters")
	recovers()
}
