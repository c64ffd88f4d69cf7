//go:build kernel61

package cards

import (
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

// pairConfig balances by NAT to two ports of the server. So a connection outlives a failover only if it was synced.
const pairConfig = `
vrrp_instance VI_1 {
    interface bond%[1]d
    virtual_router_id 51
    priority %[2]d
    advert_int 1
    virtual_ipaddress {
        192.0.2.100/24
        198.51.100.100/24
    }
}

virtual_server 192.0.2.100 80 {
    lb_algo rr
    lb_kind NAT
    protocol TCP
    real_server 198.51.100.10 8001 {
    }
    real_server 198.51.100.10 8002 {
    }
}

drover {
    connection_sync {
        interface bond%[1]d
        no_key
    }
}
`

var pairService = netip.MustParseAddrPort("192.0.2.100:80")

// TestPair runs HTTP through two directors on LACP bonds of igb, while the BACKUP starts and while it takes over.
// Attaching XDP resets an igb, and a director that misses the adverts meanwhile must not become MASTER.
func TestPair(t *testing.T) {
	n := newNetwork(t)
	n.joinVLAN("client", clientVLAN, false)
	n.joinVLAN("server", clientVLAN, false)
	n.ip("client", "link set eth0 up\naddress add 192.0.2.10/24 dev eth0")
	n.ip("server", "link set eth0 up\naddress add 198.51.100.10/24 dev eth0\nroute add default via 198.51.100.100")
	n.serveHTTP(8001, 8002)

	master, backup := n.addDirector(1), n.addDirector(2)
	master.start(150)
	master.awaitState("MASTER")

	var browsers []*browser
	for range 4 {
		browsers = append(browsers, n.newBrowser(pairService))
	}

	fetchAll := func(when string) {
		t.Helper()
		for _, b := range browsers {
			if err := b.fetch(); err != nil {
				t.Fatalf("%s: %v", when, err)
			}
		}
	}

	fetchAll("by the first director")
	stopBrowsing := n.newBrowser(pairService).browse()

	longestSilence := n.probe(addr("192.0.2.2"))
	backup.start(100)
	backup.awaitState("BACKUP")
	backup.awaitLinks()
	time.Sleep(5 * time.Second) // a wrong takeover comes 3.6 s after the start, or after the last advert
	t.Logf("while it started, the BACKUP was silent for at most %.1f s", longestSilence().Seconds())

	if backup.history.hasHad(pairService.Addr()) {
		t.Error("the starting BACKUP has taken the VIP")
	}

	for _, d := range []*director{master, backup} {
		d.checkXDP()
		t.Logf("%s: the kernel reported these links as down: %s", d.node, d.history.outages())
	}

	must.Eventually(t, "the BACKUP to have the connections", func() bool {
		return strings.Count(n.run(backup.node, "drover ipvsadm -Lnc"), "ESTABLISHED") == len(browsers)+1
	})

	pulled := time.Now()
	for _, c := range master.uplink.cables {
		c.pull(t)
	}

	fetchAll("by the second director")
	t.Logf("open connections went on %.1f s after the MASTER lost its cables", time.Since(pulled).Seconds())

	must.NoError(t, stopBrowsing())
	must.NoError(t, n.newBrowser(pairService).fetch())
	backup.awaitState("MASTER")
}

// A director is one of the pair.
type director struct {
	network
	number  int
	node    string
	uplink  uplink
	history *history // since its start
}

// addDirector plugs a machine into the switch, and waits until its bond works.
func (n network) addDirector(number int) *director {
	d := &director{network: n, number: number, node: fmt.Sprintf("director%d", number)}
	addDrover(n.T, d.node)

	d.uplink = n.connect(d.node, fmt.Sprintf("bond%d", number), IGB, LACP)
	n.joinVLAN(d.uplink.name, clientVLAN, false)
	n.ip(d.node, "address add 192.0.2.%d/24 dev bond%[1]d\naddress add 198.51.100.%[1]d/24 dev bond%[1]d", number)

	d.awaitLinks()
	return d
}

func (d *director) awaitLinks() {
	d.Helper()
	for _, c := range d.uplink.cables {
		must.Eventually(d.T, "the link of "+c.name, func() bool { return d.carries(d.uplink, c) })
	}
}

// start runs drover director, which loads the data path itself, until the test ends.
func (d *director) start(priority int) {
	folder := d.TempDir()
	config := filepath.Join(folder, "keepalived.conf")
	log := filepath.Join(folder, "log")
	must.NoError(d.T, os.WriteFile(config, fmt.Appendf(nil, pairConfig, d.number, priority), 0o600))

	output := must.Get(os.Create(log))
	defer output.Close()

	d.history = d.record(d.node)
	cmd := exec.Command("drover", "director", "--log-console", "--use-file", config)
	cmd.Stdout = output
	cmd.Stderr = output
	d.do(d.node, cmd.Start)

	d.Cleanup(func() {
		must.NoError(d.T, cmd.Process.Signal(syscall.SIGTERM))
		if err := cmd.Wait(); err != nil {
			d.Errorf("%s: %v", d.node, err)
		}
		d.Logf("the log of %s:\n%s", d.node, must.Get(os.ReadFile(log)))
	})
}

func (d *director) awaitState(state string) {
	d.Helper()
	const loadTimeout = 15 * time.Minute // the emulated verifier is slow

	must.Within(d.T, loadTimeout, d.node+" to be "+state, func() bool {
		time.Sleep(time.Second) // each try starts a program, which competes with the director
		output, _ := d.Exec(d.node, "", "drover", "vrrp")
		return strings.Contains(output, "VI_1      "+state)
	})
}

// checkXDP fails the test unless the bond runs a program, which it has given to its ports.
func (d *director) checkXDP() {
	d.Helper()
	xdp := d.link(d.node, d.uplink.name).Attrs().Xdp
	if xdp == nil || !xdp.Attached {
		d.Errorf("%s has no XDP", d.uplink.name)
	}
}
