package system

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowBFDCheck checks that a server leaves its pool when its BFD session goes down, with no check of its port, and
// comes back. A restart of the director removes no server.
func TestSlowBFDCheck(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	session := func(name, to string) string {
		return fmt.Sprintf("bfd_instance %s {\n neighbor_ip %s\n min_rx 500\n min_tx 500\n}\n", name, to) // a busy machine is not silent for 2.5 s
	}
	text := session("s1", "192.0.2.11") + session("s2", "192.0.2.12") + "virtual_server 192.0.2.100 80 {\n lb_algo rr\n lb_kind DR\n protocol TCP\n"
	for n := 1; n <= 2; n++ {
		text += fmt.Sprintf(" real_server 192.0.2.1%d 80 {\n  BFD_CHECK {\n   name s%d\n  }\n }\n", n, n)
	}

	c, file := directed(t, lab.Config{Mode: lab.DR}, text+"}\n")
	speaker := filepath.Join(t.TempDir(), "speaker.conf")
	must.NoError(t, os.WriteFile(speaker, []byte(session("director", "192.0.2.1")), 0o644))

	speakers := map[string]*exec.Cmd{}
	for _, rs := range []string{"rs1", "rs2"} {
		cmd := c.Command(context.WithoutCancel(t.Context()), program, "director", "-l", "-P", "-f", speaker)
		must.NoError(t, c.Start(rs, cmd))
		t.Cleanup(func() {
			_ = cmd.Process.Kill()
			_ = cmd.Wait()
		})

		speakers[rs] = cmd
	}

	up := func(when string, want ...string) {
		t.Helper()

		eventually(t, limit, func() string {
			var got []string
			for _, n := range c.snapshot().BFD {
				if n.State == "Up" {
					got = append(got, n.Name)
				}
			}

			if !slices.Equal(got, want) {
				return fmt.Sprintf("%s: up are %v, want %v", when, got, want)
			}

			return ""
		})
	}

	up("both speak", "s1", "s2")
	c.serves("11=1 12=1")

	signal := func(rs string, s unix.Signal) {
		t.Helper()
		must.NoError(t, unix.Kill(speakers[rs].Process.Pid, s))
	}

	signal("rs1", unix.SIGSTOP)
	c.serves("12=1")
	c.awaitSaved(`"Servers":[{"Alive":false,"Known":true,"Weight":1},{"Alive":true`)
	c.signal(c.process(lab.Director), unix.SIGKILL)
	c.direct(file)

	for range 20 {
		if got := c.serving(lab.V4); got != "12=1" {
			t.Errorf("after a restart %q serve, want 12 alone", got)
		}
		time.Sleep(50 * time.Millisecond)
	}

	up("after a restart", "s2")
	signal("rs1", unix.SIGCONT)
	c.serves("11=1 12=1")
}
