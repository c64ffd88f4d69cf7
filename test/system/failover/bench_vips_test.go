//go:build bench

package failover

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"testing"
	"time"

	"github.com/mdlayher/packet"
	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/sys/rtnl"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

// TestBenchManyVIPs measures how long a director takes to hold and announce all its VIPs after its
// first advert, and to give them up after the first advert of a higher priority. Drover runs with
// its data path and a service on each VIP. keepalived runs without services, because they would
// need ip_vs.
func TestBenchManyVIPs(t *testing.T) {
	const rounds = 9
	for _, n := range []int{20, 200} {
		for _, who := range []string{"keepalived", "drover"} {
			t.Run(fmt.Sprint(n, who), func(t *testing.T) {
				d := newDuo(t)
				adverts := d.listen()
				held := make(chan sighting, 100_000)
				announced := make(chan sighting, 100_000)
				released := make(chan sighting, 100_000)
				d.watchVIPs(held, released)
				d.listenARP(announced)
				d.startWithVIPs(who, n)

				var take, give []float64
				for range rounds {
					begin := firstAdvert(t, adverts, 2)
					last := max(lastSighting(t, held, n, begin), lastSighting(t, announced, n, begin))
					take = append(take, last)
					time.Sleep(300 * time.Millisecond)
					d.start(high, "keepalived", "version 3\n advert_int 0.1\n virtual_ipaddress {\n 192.0.2.100\n }", 150)
					give = append(give, lastSighting(t, released, n, firstAdvert(t, adverts, 1)))
					time.Sleep(300 * time.Millisecond)

					for len(adverts) > 0 {
						<-adverts
					}

					d.end(high, unix.SIGTERM)
				}

				fmt.Printf("%d VIPs, %s, n=%d: held and announced %s; given up %s\n",
					n, who, rounds, spread(take), spread(give))
			})
		}
	}
}

// A sighting is the moment at which something happened to a VIP.
type sighting struct {
	at  time.Time
	vip netip.Addr
}

var manyVIPs = netip.MustParsePrefix("198.51.100.0/24")

func (d *duo) startWithVIPs(who string, n int) {
	var vips, services string
	for i := 1; i <= n; i++ {
		vips += fmt.Sprintf("198.51.100.%d\n", i)
		services += fmt.Sprintf("virtual_server 198.51.100.%d 80 {\n lb_algo rr\n lb_kind DR\n protocol TCP\n real_server 192.0.2.1 80 {\n }\n}\n", i)
	}

	more := "version 3\n advert_int 0.1\n garp_master_delay 0\n virtual_ipaddress {\n 192.0.2.100\n }\n virtual_ipaddress_excluded {\n" + vips + "}"
	if who == "keepalived" {
		d.start(low, who, more, 100)
		return
	}

	file := filepath.Join(d.folder, "vips.conf")
	run := filepath.Join(d.folder, "run")
	text := "vrrp_instance VI_1 {\n interface eth0\n virtual_router_id 51\n priority 100\n" + more + "\n}\n" + services
	must.NoError(d.t, os.WriteFile(file, []byte(text), 0o644))

	cmd := exec.Command(system.Program(), "director", "-l", "-f", file)
	cmd.Env = append(os.Environ(), "DROVER_RUN="+run)
	d.inside(low, cmd.Start)
	d.runs[low] = cmd
	d.t.Cleanup(func() {
		d.stopAll()
		if err := unix.Unmount(filepath.Join(run, "bpf"), unix.MNT_DETACH); err != nil {
			d.t.Errorf("no data path was loaded: %v", err)
		}
	})
}

// inside runs f in a node's network namespace.
func (d *duo) inside(node string, f func() error) {
	d.t.Helper()
	must.NoError(d.t, links.InNamed(d.node(node), f))
}

func (d *duo) watchVIPs(held, released chan<- sighting) {
	d.inside(low, func() error {
		w, err := rtnl.Watch(rtnl.Address, func(c rtnl.Change) bool {
			map[bool]chan<- sighting{false: held, true: released}[c.Deleted] <- sighting{time.Now(), c.Addr}
			return true
		})
		d.t.Cleanup(w.Close)

		return err
	})
}

func (d *duo) listenARP(announced chan<- sighting) {
	var conn *packet.Conn
	d.inside("segment", func() error {
		bridge, err := net.InterfaceByName("br0")
		if err == nil {
			conn, err = packet.Listen(bridge, packet.Raw, unix.ETH_P_ARP, nil)
		}
		return err
	})
	d.t.Cleanup(func() { conn.Close() })

	go func() {
		for frame := make([]byte, 100); ; {
			if _, _, err := conn.ReadFrom(frame); err != nil {
				return
			}
			announced <- sighting{time.Now(), netip.AddrFrom4([4]byte(frame[28:32]))}
		}
	}()
}

// firstAdvert waits for an advert, other than a resignation, whose source address ends in from.
func firstAdvert(t *testing.T, adverts <-chan heardAdvert, from byte) time.Time {
	t.Helper()

	for {
		select {
		case a := <-adverts:
			if a.from == from && a.priority > 0 {
				return a.at
			}
		case <-time.After(time.Minute):
			t.Fatal("no advert")
		}
	}
}

// lastSighting waits until n VIPs have been seen, and returns the milliseconds from begin to the last.
func lastSighting(t *testing.T, all <-chan sighting, n int, begin time.Time) float64 {
	t.Helper()

	for seen := map[netip.Addr]bool{}; ; {
		select {
		case s := <-all:
			// Another goroutine has read the clock for begin, and may have been late. Earlier rounds are older.
			if manyVIPs.Contains(s.vip) && begin.Sub(s.at) < 200*time.Millisecond {
				seen[s.vip] = true
			}
			if len(seen) == n {
				return float64(s.at.Sub(begin).Microseconds()) / 1000
			}

		case <-time.After(20 * time.Second):
			t.Fatalf("%d of %d VIPs were seen", len(seen), n)
		}
	}
}
