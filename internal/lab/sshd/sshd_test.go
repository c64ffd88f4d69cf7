package sshd

import (
	"bufio"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/internal/sys/namespace"
	"github.com/drover-lvs/drover/test/need"
)

func TestMain(m *testing.M) { os.Exit(leftover.Tests(m)) }

func TestStopEndsSessions(t *testing.T) {
	need.Root(t)
	need.Programs(t, "ip", "ssh", "ssh-keygen", program)

	err := namespace.OnOwnThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNET); err != nil {
			return err
		}
		if err := exec.Command("sh", "-c", "ip link set lo up && ip address add 192.0.2.1/32 dev lo").Run(); err != nil {
			return err
		}

		s, err := Start(t.Context(), Options{
			Folder: t.TempDir(), Listen: netip.MustParseAddrPort("192.0.2.1:2222"), Env: []string{"WORD=a b"}, Start: (*exec.Cmd).Start,
		})
		if err != nil {
			return err
		}
		defer s.Stop()

		login, err := NewLogin(t.Context(), t.TempDir(), s)
		if err != nil {
			return err
		}

		ssh := exec.CommandContext(t.Context(), "ssh", "-F", login.Config, "-p", "2222", "192.0.2.1", "echo $WORD; sleep 60")
		out, _ := ssh.StdoutPipe()
		if err := ssh.Start(); err != nil {
			return err
		}

		line, _ := bufio.NewReader(out).ReadString('\n')
		s.Stop()
		if err := ssh.Wait(); err == nil || line != "a b\n" {
			log, _ := os.ReadFile(s.Log)
			return fmt.Errorf("the session printed %q and ended with %v, want \"a b\" and an error\n%s", line, err, log)
		}

		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
}
