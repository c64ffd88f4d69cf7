package files

import (
	"bytes"
	"crypto/rand"
	"os"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestSetup(t *testing.T) {
	c, rs1, rs2 := pair(t)
	rs1.StartAgent()
	rs1.Await("drover files status", "run drover files setup")
	rs1.Fails("drover files setup --ssh 'ssh -F "+c.Login.Config+"'", "made the key", "no agent is running")
	rs2.StartAgent()

	want := `rs1 allowed rs2 to sync files, in /rs1-ssh/authorized_keys pinned the host key of rs2
		rs2 made the key /rs2/state/files/id_ed25519 allowed rs1 to sync files, in /rs2-ssh/authorized_keys pinned the host key of rs1
		site: rs2 answers`
	if diff := cmp.Diff(strings.Fields(want), strings.Fields(strings.ReplaceAll(c.Setup(), c.Folder, ""))); diff != "" {
		t.Errorf("setup (-want +got):\n%s", diff)
	}
	if again := c.Setup(); strings.Count(again, "already") != 2 {
		t.Errorf("a second setup changed something:\n%s", again)
	}

	// The key gives no shell, no terminal, no plain rsync or SFTP, and no tunnel in either direction.
	ssh := "ssh -F none -o BatchMode=yes -o IdentitiesOnly=yes -o IdentityAgent=none -o GlobalKnownHostsFile=none " +
		"-o UserKnownHostsFile=" + c.Login.KnownHosts + " -i state/files/id_ed25519 "
	host := rs2.Addr.String()
	rs1.Fails(ssh+host+" touch "+rs2.Home+"/outside", "only for Drover's file sync")
	rs1.Fails("rsync -e '"+ssh+"' ../drover.conf "+host+":"+rs2.Home+"/outside", "only for Drover's file sync")
	rs1.Fails(ssh+"-W "+host+":80 "+host, "prohibited")
	rs1.Fails(ssh + "-s " + host + " sftp") // a real SFTP server succeeds on empty input
	rs1.Fails(ssh+"-tt "+host, "PTY allocation request failed")

	for _, listen := range []string{"8080", rs2.Home + "/outside"} {
		rs1.Fails(ssh+"-o ExitOnForwardFailure=yes -R "+listen+":"+host+":80 "+host, "forwarding failed")
	}

	rs2.Run("test ! -e outside")

	rs2.sshd.Stop()
	rs2.Run("sed -i /drover-files/d ../rs2-ssh/authorized_keys")
	rs2.startSSH()
	rs1.Fails("drover files sync", "does not accept our key")

	rs2.sshd.Stop()
	rs2.Run("rm ../rs2-ssh/host_key*")
	rs2.startSSH()
	rs1.Fails("echo secret > site/page; drover files sync", "host key has changed")
	rs2.has(0)
	c.Must(os.WriteFile(c.Login.KnownHosts, []byte(rs2.sshd.KnownHost), 0o600))
	c.Setup()
	c.Same()
}

func TestCaptureHoldsNothing(t *testing.T) {
	c, rs1, rs2 := pair(t)
	tcpdump := exec.Command("sh", "-c", "exec tcpdump -n -Z root -i eth0 -B 32768 -U --immediate-mode -w - > capture 2> capture.log")
	tcpdump.Dir = rs2.Home
	c.Must(rs2.Start(tcpdump))
	defer func() {
		_ = tcpdump.Process.Kill()
		_ = tcpdump.Wait()
	}()

	rs2.Await("cat capture.log", "listening")
	c.Start()
	name := rand.Text()
	content := rand.Text()
	control := rand.Text()
	planted := bytes.Repeat([]byte(content), 4000)
	c.Must(os.WriteFile(rs1.Site+"/"+name, planted, 0o644))
	c.Same()
	rs1.Run("echo " + control + " > /dev/udp/" + rs2.Addr.String() + "/53") // what is sent in the clear must show
	rs2.Await("grep -q " + control + " capture")
	rs2.Fails("grep -q -e " + name + " -e " + content + " capture")
	if info, err := os.Stat(rs2.Home + "/capture"); err != nil || info.Size() < int64(len(planted)) {
		t.Errorf("the capture is smaller than the file: %v, %v", info, err)
	}
}
