package failover

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
	"github.com/drover-lvs/drover/test/tier"
)

// The files of two machines that are director and database server at once. The second has the primary.
const (
	writerDirector = withSync + `vrrp_instance site {
 interface eth0
 virtual_router_id 51
 version 3
 advert_int 0.5
 @director1 priority 150
 @director2 priority 100
 virtual_ipaddress {
  192.0.2.100
 }
}
virtual_server 192.0.2.100 3306 {
 protocol TCP
 lb_kind DR
 lb_algo wlc
 real_server 192.0.2.2 3306 {
 }
}
`
	writerAgent = `mariadb {
 server director1 192.0.2.1
 server director2 192.0.2.2
 vip 192.0.2.100
 secret_file %s/none
}
`
)

// TestSlowHandoverOfWriterVIP moves the writer VIP to the other director and back, while both
// directors and a third machine open short connections to it. Each must reach the primary, and none
// may be reset.
func TestSlowHandoverOfWriterVIP(t *testing.T) {
	tier.Slow(t)

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(writerDirector), 0o644))

	p := &pair{system.NewCluster(t, lab.Config{Mode: lab.DR, Family: lab.V4, Directors: 2, OwnVRRP: true, Keepalived: file}), t}
	for _, node := range lab.Directors {
		p.holdWriterVIP(node)
		p.answerWithName(node)
	}

	p.awaitSync()
	eventually(t, limit, func() string {
		if !strings.Contains(p.Run(p.first(), "ip route get 192.0.2.100"), "src 192.0.2.1 ") || !strings.Contains(p.Run(p.first(), "drover vrrp"), "MASTER") {
			return "the first director does not have the VIP"
		}
		return ""
	})

	ctx, stop := context.WithCancel(t.Context())
	var clients sync.WaitGroup
	defer clients.Wait()
	defer stop()

	var round atomic.Int64
	var served [3]atomic.Int64 // for each client, a round in which one of its successful sessions began
	for i, node := range []string{lab.Directors[0], lab.Directors[1], lab.Client} {
		clients.Go(func() {
			for ticks := time.Tick(20 * time.Millisecond); ctx.Err() == nil; <-ticks {
				began := round.Load()
				clients.Go(func() {
					if err := p.session(node, lab.Directors[1]); err != nil {
						t.Errorf("a client on %s, in round %d: %v", node, began, err)
						return
					}
					served[i].Store(began)
				})
			}
		})
	}

	allServed := func() {
		n := round.Add(1)
		eventually(t, limit, func() string {
			if min(served[0].Load(), served[1].Load(), served[2].Load()) < n {
				return "a client is not served"
			}
			return ""
		})
	}

	allServed()

	for range 2 { // the second time, each director has seen the other's MAC for the VIP
		p.Run(p.first(), "drover failover site")
		allServed()
		p.Run(p.first(), "drover failover site --back")
		allServed()
	}
}

// holdWriterVIP starts an agent that holds the VIP as on a database server.
func (p *pair) holdWriterVIP(node string) {
	p.t.Helper()

	folder := p.t.TempDir()
	file := filepath.Join(folder, "drover.conf")
	must.NoError(p.t, os.WriteFile(file, fmt.Appendf(nil, writerAgent, folder), 0o644))
	p.Run(node, "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2")

	agent := p.Command(p.t.Context(), "drover", "agent", "-f", file, "--state", folder)
	must.NoError(p.t, p.Start(node, agent))
	p.t.Cleanup(func() { _ = agent.Wait() }) // the test's context kills it

	eventually(p.t, limit, func() string {
		if p.Run(node, "sysctl -n net.ipv4.conf.eth0.accept_local") != "1\n" {
			return "the agent of " + node + " does not hold the VIP"
		}
		return ""
	})
}

// answerWithName stands in for a database: it answers each line with the node's name.
func (p *pair) answerWithName(node string) {
	p.t.Helper()

	var listener net.Listener
	if err := p.Do(node, func() (err error) { listener, err = net.Listen("tcp4", ":3306"); return err }); err != nil {
		p.t.Fatal(err)
	}
	p.t.Cleanup(func() { listener.Close() })

	go func() {
		for c, err := listener.Accept(); err == nil; c, err = listener.Accept() {
			go func() {
				defer c.Close()
				for lines := bufio.NewScanner(c); lines.Scan(); {
					fmt.Fprintln(c, node)
				}
			}()
		}
	}()
}

// session connects from a node to the writer VIP, and sends a few queries, which primary must answer.
func (p *pair) session(node, primary string) error {
	var c net.Conn
	err := p.Do(node, func() (err error) {
		c, err = net.DialTimeout("tcp4", netip.AddrPortFrom(p.Topology.VIP(lab.V4), 3306).String(), limit)
		return err
	})
	if err != nil {
		return err
	}
	defer c.Close()

	if err := c.SetDeadline(time.Now().Add(limit)); err != nil {
		return err
	}

	for range 5 {
		var server string
		if _, err := fmt.Fprintln(c, "who"); err != nil {
			return err
		}
		if _, err := fmt.Fscanln(c, &server); err != nil {
			return err
		}
		if server != primary {
			return fmt.Errorf("%s answered, want %s", server, primary)
		}

		time.Sleep(20 * time.Millisecond) // a page's own work
	}

	return nil
}
