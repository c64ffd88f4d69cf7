package failover

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

// A pair is a lab with two directors.
type pair struct {
	*system.Cluster
	t *testing.T
}

// steadyRouters replaces the virtual routers of a DR lab, for tests that count on the VIPs staying
// where they are. A director may stall for two seconds before its peer takes over. With the lab's
// own routers, that happens after a third of a second.
const steadyRouters = `vrrp_instance VI_4 {
 interface eth0
 virtual_router_id 51
 version 3
 advert_int 0.7
 @director1 priority 150
 @director2 priority 100
 virtual_ipaddress {
  192.0.2.100
 }
}
vrrp_instance VI_6 {
 interface eth0
 virtual_router_id 52
 version 3
 advert_int 0.7
 @director1 priority 150
 @director2 priority 100
 virtual_ipaddress {
  fe80::100/64
  2001:db8:2::100
 }
}
vrrp_sync_group VIPS {
 group {
  VI_4
  VI_6
 }
}
`

// newPair starts two directors with connection sync. If routers is empty, they run the lab's virtual routers.
func newPair(t *testing.T, mode lab.Mode, routers string) *pair {
	t.Helper()

	cfg := lab.Config{Mode: mode, Directors: 2, OwnVRRP: routers != ""}
	file := filepath.Join(t.TempDir(), "keepalived.conf")

	text := withSync + routers
	more := map[lab.Family]string{}
	if mode == lab.FNAT {
		text += "local_address_group local {\n 192.0.2.200-201\n 2001:db8:2::200\n}\n"
		more[lab.V4] = "laddr_group_name local\n syn_proxy"
		more[lab.V6] = "laddr_group_name local"
	}

	text += poolOf(cfg, lab.V4, more[lab.V4], 1, 2, 3) + poolOf(cfg, lab.V6, more[lab.V6], 1, 2, 3)
	must.NoError(t, os.WriteFile(file, []byte(text), 0o644))
	cfg.Keepalived = file

	p := &pair{system.NewCluster(t, cfg), t}
	t.Cleanup(func() {
		if !t.Failed() {
			return
		}

		for _, director := range lab.Directors {
			out, err := p.Exec(context.WithoutCancel(t.Context()), director, "drover", "logs")
			t.Logf("%s, %v:\n%s", director, err, out)
		}
	})

	p.master(lab.Directors[0])
	p.awaitSync()
	return p
}

// awaitSync waits until each director has synced the other's connections.
func (p *pair) awaitSync() {
	p.t.Helper()

	for _, director := range lab.Directors {
		eventually(p.t, limit, func() string {
			out, err := p.Try(director, "drover sync")
			if err != nil || !strings.Contains(out, " yes ") || strings.Contains(out, "not ") {
				return fmt.Sprintf("%s is not in step: %v\n%s", director, err, out)
			}
			return ""
		})
	}
}

// master waits until a director reports that it is MASTER of both virtual routers.
func (p *pair) master(director string) {
	p.t.Helper()

	eventually(p.t, limit, func() string {
		out, err := p.Try(director, "drover vrrp")
		if err != nil || strings.Count(out, "MASTER") != 2 {
			return fmt.Sprintf("%s is not MASTER: %v\n%s", director, err, out)
		}
		return ""
	})
}

func (p *pair) first() string { return lab.Directors[0] }

func (p *pair) send(s unix.Signal) { p.Signal(p.Process(p.first()), s) }

func (p *pair) startAgain() {
	p.t.Helper()
	must.NoError(p.t, p.StartServer(p.t.Context(), p.first()))
}

// ports changes the switch ports of the first director; %s stands for the network.
func (p *pair) ports(change string) {
	p.t.Helper()

	for _, port := range p.Topology.Ports {
		if port.Node == p.first() {
			ip(p.t, fmt.Sprintf("-n %s link set %s %s",
				p.Namespace(lab.Segment), port.BridgePort(), strings.ReplaceAll(change, "%s", port.Network)))
		}
	}
}

// powerOff simulates a power cut on the first director: no carrier, process, data path or VIP is left.
func (p *pair) powerOff() {
	p.t.Helper()
	p.ports("down")
	eventually(p.t, limit, func() string { return p.Run(p.first(), "ip -o address show to "+prefix(p.Topology.VIP(lab.V4))) })
	p.send(unix.SIGKILL)
	p.Run(p.first(), "drover datapath unload")
}

func (p *pair) powerOn() {
	p.t.Helper()
	p.ports("up")
	p.startAgain()
}

// TestFailoverByHand moves the VIPs to the other director, where they stay until they are taken back. Without another
// director, they must not move.
func TestFailoverByHand(t *testing.T) {
	t.Parallel()

	p := newPair(t, lab.DR, steadyRouters)
	first, other := lab.Directors[0], lab.Directors[1]

	serves := func() {
		t.Helper()
		for _, f := range []lab.Family{lab.V4, lab.V6} {
			if _, err := p.Ask(f); err != nil {
				t.Error(err)
			}
		}
	}

	if out := p.Run(first, "drover failover VI_4 --for 1h"); !strings.HasPrefix(out, "VI_4: 192.0.2.2 is MASTER, after ") {
		t.Errorf("given up: %s", out)
	}

	p.master(other) // of VI_6 too, which is in its group
	serves()
	if out := p.Run(first, "drover vrrp"); strings.Count(out, "stays BACKUP for ") != 2 {
		t.Errorf("drover vrrp on %s:\n%s", first, out)
	}

	out, err := p.Try(first, "drover failover VI_4")
	if err == nil || !strings.Contains(err.Error(), "VI_4 is BACKUP here") {
		t.Errorf("given up twice: %s, %v", out, err)
	}

	p.Run(first, "drover failover VI_6 --back")
	p.master(first)
	serves()
	must.NoError(t, p.StopServer(t.Context(), other))

	eventually(t, limit, func() string {
		out, err := p.Try(first, "drover failover VI_4")
		if err == nil || !strings.Contains(err.Error(), "no messages arrive from another director") {
			return fmt.Sprintf("asked before: %s, %v", out, err)
		}
		return ""
	})

	if out, err := p.Try(first, "drover failover VI_4 --force"); err == nil || !strings.Contains(err.Error(), "no other director has taken over VI_4: it is MASTER here again") {
		t.Errorf("given up to nobody: %s, %v", out, err)
	}

	p.master(first)
	serves()
}
