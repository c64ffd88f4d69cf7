//go:build bench

package system

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
)

// TestBenchStream measures a director's CPU time with 0, 1 and 100 readers of the stream. Every server has traffic.
func TestBenchStream(t *testing.T) {
	options, err := rounds.FromEnvironment(3)
	must.NoError(t, err)

	table := rounds.Table{
		Title:   "CPU time of the director, in ms each second",
		Columns: []string{"services of 10 servers", "encoding", "no reader", "1 reader", "100 readers", "100 / 1", "kB an update"},
	}

	for _, services := range []int{10, 1000} {
		t.Run(strconv.Itoa(services), func(t *testing.T) {
			c := busySite(t, services)
			for _, encoding := range []string{"gzip", "identity"} {
				var cost [3]rounds.Values
				var size float64
				for range options.Rounds {
					for i, readers := range []int{0, 1, 100} {
						var ms float64
						ms, size = c.costOfReaders(readers, encoding, options.Scale(10))
						cost[i] = append(cost[i], ms)
					}
				}

				table.Row(cost, strconv.Itoa(services), encoding, cost[0].Text(1), cost[1].Text(1), cost[2].Text(1), cost[2].Over(cost[1]).Text(2), fmt.Sprintf("%.0f", size/1000))
			}
		})
	}

	if err := table.Print(os.Stdout); err != nil {
		t.Error(err)
	}
}

// busySite has UDP services of 10 servers. Each server gets a datagram of a random size each second.
func busySite(t *testing.T, services int) *watchedSite {
	const servers, firstPort = 10, 10000
	c := newCluster(t, lab.Config{Mode: lab.DR, Family: lab.V4})

	vip := netip.MustParseAddrPort(c.vip(lab.V4, 80)).Addr()
	var text bytes.Buffer
	for port := firstPort; port < firstPort+services; port++ {
		fmt.Fprintf(&text, "virtual_server %s %d {\nlvs_sched rr\nlvs_method DR\nprotocol UDP\n", vip, port)
		for i := range servers {
			fmt.Fprintf(&text, "real_server 192.0.2.%d %d {\n}\n", 50+i, port)
		}
		text.WriteString("}\n")
	}

	var sockets [servers]*net.UDPConn
	for i := range sockets {
		c.run("rs1", fmt.Sprintf("ip address add 192.0.2.%d/32 dev eth0", 50+i))
		must.NoError(t, c.Do(lab.Client, func() (err error) {
			sockets[i], err = net.ListenUDP("udp4", nil)
			return err
		}))
		t.Cleanup(func() { sockets[i].Close() })
	}

	file := filepath.Join(t.TempDir(), "keepalived.conf")
	must.NoError(t, os.WriteFile(file, text.Bytes(), 0o644))
	director := c.direct(file)

	go func() {
		for tick := time.Tick(time.Second); t.Context().Err() == nil; <-tick {
			for n := range services * servers {
				to := netip.AddrPortFrom(vip, uint16(firstPort+n/servers))
				_, _ = sockets[n%servers].WriteToUDPAddrPort(make([]byte, rand.N(1000)), to)
			}
		}
	}()

	return &watchedSite{c, director.Process.Pid}
}

type watchedSite struct {
	*cluster
	pid int // of the director
}

// costOfReaders returns the director's CPU time in ms, and the bytes for one reader, each second.
func (c *watchedSite) costOfReaders(readers int, encoding string, seconds int) (ms, size float64) {
	client := c.monitorClient(false)
	var received atomic.Int64
	for range readers {
		request, _ := http.NewRequest("GET", "http://director/v1/stream", nil)
		request.Header.Set("Accept-Encoding", encoding)

		answer, err := client.Do(request)
		if err != nil || answer.StatusCode != http.StatusOK {
			c.t.Fatal(answer, err)
		}
		defer answer.Body.Close()

		go func() {
			for buffer := make([]byte, 1<<18); ; {
				n, err := answer.Body.Read(buffer)
				received.Add(int64(n))
				if err != nil {
					return
				}
			}
		}()
	}

	time.Sleep(time.Second) // for the snapshots
	received.Store(0)
	before := c.cpuTime()
	time.Sleep(time.Duration(seconds) * time.Second)

	return (c.cpuTime() - before).Seconds() * 1000 / float64(seconds), float64(received.Load()) / float64(seconds*max(1, readers))
}

func (c *watchedSite) cpuTime() time.Duration {
	var used unix.Timespec
	if err := unix.ClockGettime(int32(^c.pid<<3|2), &used); err != nil { // the clock of clock_getcpuclockid(3)
		c.t.Fatal(err)
	}
	return time.Duration(used.Nano())
}
