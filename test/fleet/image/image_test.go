//go:build fleet

package image

import (
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/internal/lab/transfer"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/fleet/harness"
	"github.com/drover-lvs/drover/test/must"
)

func TestMain(m *testing.M) { harness.Main(m) }

func run(t *testing.T, args ...string) string {
	t.Helper()
	out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
	if err != nil {
		t.Fatalf("%v: %v\n%s", args, err, out)
	}
	return string(out)
}

// configuration returns a keepalived.conf with VRRP and one service.
func configuration(l *lab.Lab, service netip.AddrPort) string {
	text := fmt.Sprintf("vrrp_instance VI_1 {\ninterface eth0\nvirtual_router_id 51\nversion 3\nadvert_int 0.2\nvirtual_ipaddress {\n%v\n}\n}\n"+
		"virtual_server %[1]v %d {\nlb_algo rr\nlb_kind DR\nprotocol TCP\ndelay_loop 1\n", service.Addr(), service.Port())
	for _, node := range lab.Servers {
		text += fmt.Sprintf("real_server %v 80 {\nTCP_CHECK {\nretry 0\n}\n}\n", l.Topology.Addr(node, lab.V4))
	}
	return text + "}\n"
}

func TestImage(t *testing.T) {
	image := filepath.Join(t.TempDir(), "drover.tar")
	s := composeService(t)
	run(t, "env", "PROGRAM="+harness.Program, "../../../deploy/image.sh", version(t), runtime.GOARCH, image)
	run(t, "skopeo", "inspect", "docker-archive:"+image+":"+s.Image)

	l, err := lab.Up(t.Context(), lab.Config{Name: leftover.Prefix() + "image", Program: harness.Program, Family: lab.V4})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, l.Down()) })

	h := newHost(t, l, image)
	vip := netip.AddrPortFrom(l.Topology.VIPs[0], 80)
	must.NoError(t, os.WriteFile(h.path("/etc/keepalived")+"/keepalived.conf", []byte(configuration(l, vip)), 0o644))
	_, err = l.Exec(t.Context(), lab.Director, "ip", "address", "flush", "dev", "eth0", "to", vip.Addr().String()) // VRRP adds it
	must.NoError(t, err)

	t.Log("without capabilities or sysctls, it is not ready, and says why")
	weak := s
	weak.Capabilities = []string{"NET_ADMIN", "NET_RAW"}

	c := h.start(weak)
	c.await(s.probe(), 1, "CAP_BPF")
	c.stop("TERM")
	c = h.start(s)
	c.await(s.probe(), 1, "lo.")

	must.NoError(t, l.Do(lab.Director, func() (err error) {
		for _, name := range []string{"ipv4/conf/lo/forwarding", "ipv6/conf/lo/forwarding", "ipv4/conf/lo/accept_local", "ipv4/conf/lo/route_localnet"} {
			err = errors.Join(err, sysctl.Set("net/"+name, "1"))
		}
		return err
	}))

	c.await(s.probe(), 0, "ready")

	transfers := transfer.New(l, 100, vip)
	defer transfers.Close()

	must.NoError(t, transfers.Fill(t.Context()))

	for _, signal := range []string{"TERM", "KILL"} {
		t.Logf("the container is replaced after SIG%s", signal)
		if status := c.stop(signal); signal == "TERM" && status != 0 {
			t.Errorf("exit status %d", status)
		}

		c = h.start(s)
		c.await(s.probe(), 0, "ready")

		since := time.Now()
		harness.Eventually(t, func() string {
			if n := transfers.Standing(since); n > 0 {
				return fmt.Sprint(n, " transfers stand still")
			}
			return ""
		})
	}

	if tally := transfers.End(); tally.Lost() != 0 {
		t.Errorf("broken transfers: %v", tally.Broken)
	}

	t.Log("the new container can change the pool")
	must.NoError(t, l.KillServer(t.Context(), lab.Servers[0]))
	c.await([]string{"ipvsadm", "-e", "-t", vip.String(), "-r", l.Topology.Addr(lab.Servers[0], lab.V4).String()}, 255, "No such destination")
	c.await(s.probe(), 0, "ready")
}
