//go:build bench

// Proxy plays a proxy that reuses its ports, and two real servers. It counts the requests that are lost after one
// server has left the pool. site.sh builds the network for it.
//
//	proxy config                 print keepalived.conf
//	proxy FIRST-PORT COMMAND     measure; COMMAND lists the pools like ipvsadm -Sn
package main

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	ports     = 20 // that the proxy uses for each service
	rounds    = 3  // requests from each port after the server has left
	checkPort = 79
)

// A service is one way in which rs1 leaves the pool.
type service struct {
	name, method, options string
	dies                  bool // false: only its check fails
}

var services = []service{
	{"dead, removed", "DR", "", true},
	{"dead, removed", "NAT", "", true},
	{"dead, weight 0", "DR", "inhibit_on_failure", true},
	{"dead, weight 0", "NAT", "inhibit_on_failure", true},
	{"alive, weight 0", "DR", "inhibit_on_failure", false},
	{"alive, removed", "DR", "", false},
}

func portOf(service int) int { return 80 + service }

func main() {
	if len(os.Args) == 3 {
		measure(must(strconv.Atoi(os.Args[1])), os.Args[2])
		return
	}

	for i, s := range services {
		fmt.Printf("virtual_server 192.0.2.100 %d {\ndelay_loop 1\nlvs_sched rr\nprotocol TCP\nlvs_method %s\n",
			portOf(i), s.method)
		fmt.Printf("real_server 198.51.100.11 %d {\n%s\nTCP_CHECK {\nconnect_port %d\n}\n}\n",
			portOf(i), s.options, checkPort)
		fmt.Printf("real_server 198.51.100.12 %d {\n}\n}\n", portOf(i))
	}
}

func measure(firstPort int, list string) {
	dying := []net.Listener{serve("rs1", checkPort)}
	for i, s := range services {
		serve("rs2", portOf(i))
		l := serve("rs1", portOf(i))
		if s.dies {
			dying = append(dying, l)
		}
	}
	awaitServers(list, 2)
	open := make([][ports]net.Conn, len(services))
	each(func(s, n int) { open[s][n] = must(dial(firstPort+500+s*ports+n, portOf(s), time.Minute)) })
	each(func(s, n int) { must(request(firstPort+s*ports+n, portOf(s), time.Minute)) })

	for _, l := range dying {
		l.Close()
	}
	awaitServers(list, 1)
	counts := make([]struct{ lost, stuck, cut atomic.Int32 }, len(services))
	for range rounds {
		time.Sleep(2 * time.Second)
		each(func(s, n int) {
			if server, err := request(firstPort+s*ports+n, portOf(s), 2500*time.Millisecond); err != nil {
				counts[s].lost.Add(1)
			} else if server == "rs1" {
				counts[s].stuck.Add(1)
			}
		})
	}

	serve("rs1", checkPort)
	awaitServers(list, 2)
	each(func(s, n int) {
		if _, err := ask(open[s][n], 3*time.Second); err != nil {
			counts[s].cut.Add(1)
		}
	})
	for i, s := range services {
		fmt.Printf("  %-3s %-15s  %2d of %d requests lost", s.method, s.name, counts[i].lost.Load(), ports*rounds)
		if !s.dies {
			fmt.Printf(", %2d went to it; %2d of %d open connections cut",
				counts[i].stuck.Load(), counts[i].cut.Load(), ports)
		}
		fmt.Println()
	}
}

// each calls f for all services and ports at once.
func each(f func(service, n int)) {
	var all sync.WaitGroup
	for i := range len(services) * ports {
		all.Go(func() { f(i/ports, i%ports) })
	}
	all.Wait()
}

// awaitServers waits until each service has n servers that take connections.
func awaitServers(list string, n int) {
	for begin := time.Now(); time.Since(begin) < time.Minute; time.Sleep(300 * time.Millisecond) {
		if rules := must(exec.Command("sh", "-c", list).Output()); strings.Count(string(rules), "-w 1") == n*len(services) {
			return
		}
	}
	panic(fmt.Sprintf("the pools don't have %d servers after a minute", n))
}

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
