//go:build bench

// Package instances measures what many VRRP instances cost Drover and keepalived, each instance on
// an interface of its own.
package instances

import (
	"cmp"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/vishvananda/netlink"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// TestBench prints the CPU time of a check, the time from the start until all VIPs are there, the
// time from a reload until the VIP of one more instance is there, and the CPU time of the whole
// run, which then idles for 3 s and stops.
func TestBench(t *testing.T) {
	drover := cmp.Or(os.Getenv("DROVER"), "drover")
	for _, n := range []int{50, 500} {
		t.Run(fmt.Sprint(n), func(t *testing.T) {
			links.Enter(t)
			links.PrivateRun(t)
			addInterfaces(t, n+1)

			folder := t.TempDir()
			file := filepath.Join(folder, "keepalived.conf")
			theirs := measure(t, n, file, []string{"keepalived", "-t", "-f", file},
				[]string{"keepalived", "-nlGP", "-f", file, "-p", folder + "/main.pid", "-r", folder + "/vrrp.pid"})
			ours := measure(t, n, file, []string{drover, "config", "check", file}, []string{drover, "director", "--vrrp", "-l", "-f", file})

			fmt.Printf("%-16s %10s %10s %6s\n", fmt.Sprint(n, " instances"), "Drover", "keepalived", "ratio")
			for i, what := range []string{"check, CPU", "start", "reload", "whole run, CPU"} {
				fmt.Printf("%-16s %8.3f s %8.3f s %6.1f\n",
					what, ours[i].Seconds(), theirs[i].Seconds(), ours[i].Seconds()/theirs[i].Seconds())
			}
		})
	}
}

func addInterfaces(t *testing.T, n int) {
	must.NoError(t, os.WriteFile("/proc/sys/net/ipv6/conf/default/disable_ipv6", []byte("1"), 0))
	for i := range n {
		name := fmt.Sprint("e", i)
		links.AddVeth(t, name, "far-"+name)
		links.AddAddress(t, name, "192.0.2.1/32")
	}

	await(t, "carriers", func() bool {
		all, err := rtnl.Links()
		must.NoError(t, err)

		up := 0
		for _, l := range all {
			if l.Attrs().OperState == netlink.OperUp {
				up++
			}
		}

		return up == 2*n
	})
}

// writeConfig writes n address owners, which become MASTER without waiting for a timer.
func writeConfig(t *testing.T, file string, n int) {
	var text strings.Builder
	for i := range n {
		vip := netip.AddrFrom4([4]byte{198, 51, 100, byte(i + 1)})
		if i >= 254 {
			vip = netip.AddrFrom4([4]byte{203, 0, 113, byte(i - 253)})
		}
		fmt.Fprintf(&text, "vrrp_instance VI_%d {\ninterface e%[1]d\nvirtual_router_id 51\nstate MASTER\npriority 255\nvirtual_ipaddress {\n%s/32\n}\n}\n", i, vip)
	}

	must.NoError(t, os.WriteFile(file, []byte(text.String()), 0o600))
}

func measure(t *testing.T, n int, file string, check, daemon []string) (times [4]time.Duration) {
	cpu := func(c *exec.Cmd) time.Duration { return c.ProcessState.UserTime() + c.ProcessState.SystemTime() }
	writeConfig(t, file, n)

	cmd := exec.Command(check[0], check[1:]...)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", cmd, err, out)
	}

	times[0] = cpu(cmd)

	vips := func(want int) func() bool {
		return func() bool {
			all, err := rtnl.Addresses(nil, netlink.FAMILY_V4)
			return err == nil && len(all) == 1+n+1+want // lo and each interface have one of their own
		}
	}

	cmd = exec.CommandContext(t.Context(), daemon[0], daemon[1:]...)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
	must.NoError(t, cmd.Start())
	t.Cleanup(func() { _ = cmd.Wait() }) // after a failure

	times[1] = await(t, "the VIPs", vips(n))
	time.Sleep(time.Second) // for the gratuitous ARPs
	writeConfig(t, file, n+1)
	must.NoError(t, cmd.Process.Signal(syscall.SIGHUP))
	times[2] = await(t, "the new VIP", vips(n+1))
	time.Sleep(3 * time.Second)
	must.NoError(t, cmd.Cancel())
	must.NoError(t, cmd.Wait())
	times[3] = cpu(cmd)
	await(t, "the removal of the VIPs", vips(0))

	return times
}

// await returns how long it took until done returned true.
func await(t *testing.T, what string, done func() bool) time.Duration {
	t.Helper()

	begin := time.Now()
	for ; !done(); time.Sleep(5 * time.Millisecond) {
		if time.Since(begin) > 3*time.Minute {
			t.Fatalf("timed out waiting for %s", what)
		}
	}

	return time.Since(begin)
}
