//go:build fleet && bench

package registries

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// The director has five blocks. The proxy has all servers in one pool.
const (
	blocks, perBlock = 5, 1000
	firstPort        = 20000
	rounds           = 5
)

// TestMany measures the time from the change of a file until a client reaches the server that it adds. The other 5,000
// servers pass their checks and have weight 0, except for one in each pool.
func TestMany(t *testing.T) {
	s := newSite(t)
	crowd := make([]string, blocks*perBlock)
	for i := range crowd {
		crowd[i] = fmt.Sprintf("11:%d=0", firstPort+i)
		if i%perBlock == 0 {
			crowd[i] = strings.TrimSuffix(crowd[i], "=0")
		}
	}

	var bodies []string
	body := func(name string, most int) string {
		return fmt.Sprintf("file %s\nmax %d\nreal_server {\nTCP_CHECK {\nconnect_timeout 60\ndelay_loop 3600\n}\n}",
			s.write(name, "[]"), most)
	}

	for i := range blocks {
		bodies = append(bodies, body(fmt.Sprint(i), 1024))
	}

	s.up(append(bodies, body("all", 6000))...)

	var probes atomic.Int64 // of the servers that get no client
	must.NoError(t, s.Do(lab.Servers[0], func() error {
		for i := range len(crowd) + 2*rounds {
			l, err := net.Listen("tcp4", fmt.Sprint(":", firstPort+i))
			if err != nil {
				return err
			}

			server := &http.Server{
				Handler: http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, firstPort+i) }),
				ConnState: func(_ net.Conn, state http.ConnState) {
					if state == http.StateNew && i < len(crowd) && i%perBlock != 0 {
						probes.Add(1)
					}
				},
			}
			t.Cleanup(func() { server.Close() })

			go func() { _ = server.Serve(l) }() // it ends by Close
		}

		return nil
	}))

	began := time.Now()
	for i := range blocks {
		s.write(fmt.Sprint(i), targets(crowd[i*perBlock:][:perBlock]...))
	}

	s.write("all", targets(crowd...))
	once := fmt.Sprint(2 * (len(crowd) - blocks))
	s.await(once, func() string { return fmt.Sprint(probes.Load()) })
	t.Logf("both layers have checked all %d servers after %v", len(crowd), time.Since(began).Round(time.Millisecond))
	s.await(fmt.Sprint(len(crowd)), func() string { return fmt.Sprint(len(strings.Fields(s.pool()))) })

	port := firstPort + len(crowd)
	for _, layer := range []struct {
		name, file, node, address string
		others                    []string
		pid                       int
	}{
		{"director", "0", lab.Client, vip + ":80", crowd[:perBlock], s.directorPID()},
		{"proxy", "all", lab.Director, "127.0.0.1:8088", crowd, s.proxy.Process.Pid},
	} {
		cpu := s.cpuTime(layer.pid)
		start := time.Now()

		var times []time.Duration
		servers := slices.Clone(layer.others)
		for range rounds {
			text := targets(append(servers, fmt.Sprint("11:", port))...)
			began := time.Now()
			for s.write(layer.file, text); s.ask(layer.node, layer.address) != fmt.Sprint(port); time.Sleep(5 * time.Millisecond) {
				if time.Since(began) > limit {
					t.Fatalf("the %s sends no client to port %d", layer.name, port)
				}
			}

			times = append(times, time.Since(began).Round(time.Millisecond))
			servers = append(servers, fmt.Sprint("11:", port, "=0"))
			port++
		}

		slices.Sort(times)
		t.Logf("%-8s a new server has its first client after %v [%v-%v]",
			layer.name, times[rounds/2], times[0], times[rounds-1])
		t.Logf("%-8s used %v of CPU time in the %v of each round", layer.name,
			((s.cpuTime(layer.pid) - cpu) / rounds).Round(time.Millisecond), (time.Since(start) / rounds).Round(time.Millisecond))
		if times[0] >= time.Second {
			t.Errorf("no change was in force in the %s within a second", layer.name)
		}
	}

	if got := fmt.Sprint(probes.Load()); got != once {
		t.Errorf("the other servers got %s probes, want %s: a change has restarted their checks", got, once)
	}
}

func (s *site) directorPID() int {
	processes := s.Status().Processes
	return processes[slices.IndexFunc(processes, func(p lab.ProcessStatus) bool { return p.Node == lab.Director && p.Alive })].PID
}

// cpuTime reads the CPU clock of a process: see clock_getcpuclockid(3).
func (s *site) cpuTime(pid int) time.Duration {
	var used unix.Timespec
	must.NoError(s.t, unix.ClockGettime(int32(^pid<<3|2), &used))
	return time.Duration(used.Nano())
}

// ask returns the body of the answer to a request from a node.
func (s *site) ask(node, address string) string {
	var c net.Conn
	must.NoError(s.t, s.Do(node, func() (err error) {
		c, err = net.DialTimeout("tcp", address, limit)
		return err
	}))
	defer c.Close()

	must.NoError(s.t, c.SetDeadline(time.Now().Add(limit)))
	fmt.Fprint(c, "GET / HTTP/1.0\r\nHost: web\r\n\r\n")
	answer, _ := io.ReadAll(c)
	_, body, _ := strings.Cut(string(answer), "\r\n\r\n")

	return body
}
