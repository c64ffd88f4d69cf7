//go:build bench

// Package idle measures what a director costs while no client comes, beside keepalived.
package idle

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

const (
	instance = "vrrp_instance VI_1 {\ninterface e0\nvirtual_router_id 51\nversion 3\nadvert_int %v\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n"
	service  = "virtual_server 192.0.2.100 80 {\ndelay_loop 1\nlb_kind DR\nprotocol TCP\nreal_server 192.0.2.12 80 {\n%s}\n}\n"
)

// TestBench prints the wake-ups and the CPU time of a MASTER with one VIP and one service. The rows differ by what is
// configured. keepalived runs only the file's VRRP, so that the kernel needs no ip_vs.
func TestBench(t *testing.T) {
	drover := []string{cmp.Or(os.Getenv("DROVER"), "drover"), "director", "-l"}
	fmt.Printf("%-28s %-11s %12s %22s\n", "idle", "", "wake-ups/s", "CPU ms/min (3 runs)")

	for _, row := range []struct {
		name, file string
		peer       bool
	}{
		{"an advert each second", fmt.Sprintf(instance+service, 1, ""), true},
		{"an advert each 0.1 s", fmt.Sprintf(instance+service, 0.1, ""), true},
		{"also a TCP_CHECK each second", fmt.Sprintf(instance+service, 1, "TCP_CHECK {\n}\n"), false},
		{"no VRRP", fmt.Sprintf("static_ipaddress {\n192.0.2.100 dev e0\n}\n"+service, ""), false},
	} {
		measure(t, row.name, row.file, drover)
		if row.peer {
			measure(t, row.name, row.file, []string{"keepalived", "-nlGP", "-r", filepath.Join(t.TempDir(), "vrrp.pid")})
		}
	}
}

func measure(t *testing.T, name, text string, command []string) {
	t.Run(name, func(t *testing.T) {
		links.Enter(t)
		links.PrivateRun(t)
		addServer(t)

		folder := t.TempDir()
		file := filepath.Join(folder, "keepalived.conf")
		must.NoError(t, os.WriteFile(file, []byte(text), 0o600))

		cmd := exec.CommandContext(t.Context(), command[0], append(command[1:], "-f", file, "-p", folder+"/pid")...)
		cmd.Env = append(os.Environ(), "STATE_DIRECTORY="+folder)
		cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }
		must.NoError(t, cmd.Start())
		t.Cleanup(func() { _ = cmd.Wait() }) // the signal ends it

		time.Sleep(20 * time.Second) // past the start, the gratuitous ARPs and the first probes
		if addresses := strings.Join(links.Addresses(t), " "); !strings.Contains(addresses, "192.0.2.100") {
			t.Fatalf("the host has no VIP: %s", addresses)
		}

		const runs, span = 3, 10 * time.Second
		var wakeUps int
		var cpu string
		for range runs {
			wakeUpsBefore, cpuBefore := usage(cmd.Process.Pid)
			time.Sleep(span)
			wakeUpsAfter, cpuAfter := usage(cmd.Process.Pid)
			wakeUps += wakeUpsAfter - wakeUpsBefore
			cpu += fmt.Sprintf(" %6d", ((cpuAfter - cpuBefore) * (time.Minute / span)).Milliseconds())
		}

		fmt.Printf("%-28s %-11.11s %12.0f %22s\n",
			name, filepath.Base(command[0]), float64(wakeUps)/(runs*span).Seconds(), cpu)
	})
}

// addServer adds a real server for DR behind e0.
func addServer(t *testing.T) {
	server := links.Other(t)
	links.AddVethTo(t, "e0", "e1", server)
	links.AddAddress(t, "e0", "192.0.2.2/24")

	server(func() {
		must.NoError(t, os.WriteFile("/proc/sys/net/ipv4/conf/all/arp_ignore", []byte("1"), 0))
		must.NoError(t, os.WriteFile("/proc/sys/net/ipv4/conf/all/arp_announce", []byte("2"), 0))
		links.AddAddress(t, "e1", "192.0.2.12/24")
		links.AddAddress(t, "lo", "192.0.2.100/32")

		l, err := net.Listen("tcp", ":80")
		must.NoError(t, err)
		t.Cleanup(func() { l.Close() })

		go func() {
			for c, err := l.Accept(); err == nil; c, err = l.Accept() {
				c.Close()
			}
		}()
	})
}

// usage adds up the threads of a process and of its children. A thread that ends meanwhile is left out.
func usage(pid int) (wakeUps int, cpu time.Duration) {
	threads, _ := filepath.Glob(fmt.Sprintf("/proc/%d/task/*", pid))
	for _, thread := range threads {
		read := func(name string) string {
			text, _ := os.ReadFile(filepath.Join(thread, name))
			return string(text)
		}

		_, switches, _ := strings.Cut(read("status"), "\nvoluntary_ctxt_switches:")
		wakeUps += number(switches)
		cpu = cpu + time.Duration(number(read("schedstat")))
		for child := range strings.FieldsSeq(read("children")) {
			w, c := usage(number(child))
			wakeUps += w
			cpu += c
		}
	}

	return wakeUps, cpu
}

// number returns the number that text begins with, or 0.
func number(text string) (n int) {
	_, _ = fmt.Sscan(text, &n)
	return n
}
