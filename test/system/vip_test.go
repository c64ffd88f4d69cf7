package system

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// hangs suspends a director. After a down interval, ARP for its VIP gets no answer, but packets that arrive are still
// forwarded. ARP is answered again when the director resumes.
func (c *cluster) hangs(p lab.Process) {
	c.t.Helper()

	c.answers("MASTER again")
	s := c.openAll(lab.V4, 1)[0]
	c.signal(p, unix.SIGSTOP)
	defer c.signal(p, unix.SIGCONT)

	time.Sleep(time.Second) // the down interval is 0.7 s
	if err := s.post(1000); err != nil {
		c.t.Errorf("a session while the director stands still: %v", err)
	}

	c.run(lab.Gate, "ip neigh flush to 192.0.2.100")
	c.wantDropped(lab.V4, "lease", 2*time.Second)
	c.signal(p, unix.SIGCONT)

	eventually(c.t, limit, func() string {
		if _, err := c.askFrom(lab.Client, c.vip(lab.V4, 80), time.Second); err != nil {
			return "the director goes on: " + err.Error()
		}
		return ""
	})
}

// TestSlowVIPByVRRP: a director with a virtual router has the VIP, and balances its packets, only while it is MASTER.
func TestSlowVIPByVRRP(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	instance := "vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n priority 150\n version 3\n advert_int 0.2\n" +
		" track_file {\n maintenance\n }\n virtual_ipaddress {\n 192.0.2.100/32\n }\n}\n"
	number := filepath.Join(t.TempDir(), "maintenance")
	must.NoError(t, os.WriteFile(number, []byte("0"), 0o644))

	c, _ := directed(t, cfg, "track_file maintenance {\n file "+number+"\n weight 0\n}\n"+instance+pool(cfg, "", 1, 2, 3))
	state := func(want string) {
		t.Helper()

		eventually(t, limit, func() string {
			s := c.snapshot()
			if len(s.VRRP) != 1 || s.VRRP[0].State != want {
				return fmt.Sprintf("virtual routers %+v, want %s", s.VRRP, want)
			}
			return ""
		})
	}

	standby := func() string { return c.run(lab.Director, "drover datapath vip") }
	state("MASTER")

	eventually(t, limit, func() string {
		if _, _, err := c.ask("GET", c.url(lab.V4, "/"), nil); err != nil {
			return err.Error()
		}
		return ""
	})

	if text := standby(); strings.Contains(text, "standby") {
		t.Errorf("MASTER, and the data path says:\n%s", text)
	}

	must.NoError(t, os.WriteFile(number, []byte("1"), 0o644))
	state("FAULT")

	eventually(t, limit, func() string {
		if text := standby(); !strings.Contains(text, "standby") {
			return "in FAULT, and the data path says:\n" + text
		}
		if out := c.run(lab.Director, "ip -o address show dev eth0 to 192.0.2.100"); out != "" {
			return "in FAULT, with the VIP: " + out
		}

		return ""
	})

	c.run(lab.Director, "drover datapath unload")
	eventually(t, limit, func() string { // the director puts its services back, and says again who has the VIP
		text, err := c.try(lab.Director, "drover datapath vip")
		if err != nil || !strings.Contains(text, "standby") {
			return fmt.Sprintf("the data path was made anew, and says %q, %v", text, err)
		}
		return ""
	})

	why := c.run(lab.Director, "drover vrrp")
	if !strings.Contains(why, "says 1") || !strings.Contains(c.run(lab.Director, "drover logs"), "(VI_1) Entering FAULT STATE") {
		t.Errorf("drover vrrp says:\n%s", why)
	}

	must.NoError(t, os.WriteFile(number, []byte("0"), 0o644))
	state("MASTER")
	c.hangs(c.process(lab.Director))
	c.signal(c.process(lab.Director), unix.SIGTERM)
	eventually(t, limit, func() string {
		return c.run(lab.Director, "ip -o address show dev eth0 to 192.0.2.100")
	})
}

// TestSlowNoAcceptBalances: what is balanced is served all the same, to clients on the director too.
func TestSlowNoAcceptBalances(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Mode: lab.NAT} // by direct routing a client on the director can't be served
	instance := "vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n priority 150\n version 3\n advert_int 0.2\n strict_mode\n" +
		" virtual_ipaddress {\n 192.0.2.100/32\n }\n}\n"

	c, _ := directed(t, cfg, instance+pool(cfg, "", 1, 2, 3))
	eventually(t, limit, func() string {
		out, err := c.try(lab.Director, "nft list table inet drover_vrrp")
		if err != nil || !strings.Contains(out, "192.0.2.100 . tcp . 80") {
			return fmt.Sprintf("the rules: %v, %s", err, out)
		}
		return ""
	})

	for _, from := range []string{lab.Client, lab.Director} {
		eventually(t, limit, func() string {
			if _, err := c.askFrom(from, c.vip(lab.V4, 80), time.Second); err != nil {
				return from + ": " + err.Error()
			}
			return ""
		})
	}

	// Status 124 is that of timeout: neither connected nor refused.
	_, err := c.Exec(t.Context(), lab.Gate, "timeout", "1", "bash", "-c", "exec 3<>/dev/tcp/192.0.2.100/9")
	if exit := (*exec.ExitError)(nil); !errors.As(err, &exit) || exit.ExitCode() != 124 {
		t.Errorf("strict mode, and the VIP answers: %v", err)
	}
}

// TestSlowVMACBalances: the data path takes frames for the virtual router's MAC address, those of connections too.
func TestSlowVMACBalances(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	cfg := lab.Config{Mode: lab.DR}
	instance := "vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n priority 150\n version 3\n advert_int 0.2\n use_vmac\n" +
		" virtual_ipaddress {\n 192.0.2.100/32\n }\n}\n"

	c, file := directed(t, cfg, instance+pool(cfg, "", 1, 2, 3))
	ask := func(when string) {
		t.Helper()

		eventually(t, limit, func() string {
			if _, err := c.askFrom(lab.Client, c.vip(lab.V4, 80), time.Second); err != nil {
				return when + ": " + err.Error()
			}
			return ""
		})
	}

	has := func(want bool) {
		t.Helper()

		eventually(t, limit, func() string {
			out, err := c.try(lab.Director, "ip -o address show dev vrrp.51")
			if (err == nil && strings.Contains(out, "192.0.2.100")) != want {
				return fmt.Sprintf("vrrp.51: %v, %s", err, out)
			}
			return ""
		})
	}

	// The VIP can serve before its gratuitous ARP is out.
	atVMAC := func(want bool) {
		t.Helper()

		eventually(t, limit, func() string {
			if text := c.run(lab.Gate, "ip neigh show 192.0.2.100"); strings.Contains(text, "00:00:5e:00:01:33") != want {
				return "the VIP is at " + text
			}
			return ""
		})
	}

	has(true)
	ask("with a VMAC")
	atVMAC(true)

	text, err := os.ReadFile(file)
	must.NoError(t, err)
	must.NoError(t, os.WriteFile(file, []byte(strings.Replace(string(text), " use_vmac\n", "", 1)), 0o644))
	c.run(lab.Director, "drover reload")
	has(false)
	atVMAC(false)
	ask("without it")
}
