//go:build bench

// Package idle measures what a director costs while no client comes, beside keepalived and the last release.
package idle

import (
	"cmp"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/release"
)

const (
	instance = "vrrp_instance VI_1 {\ninterface e0\nvirtual_router_id 51\nversion 3\nadvert_int %v\nvirtual_ipaddress {\n192.0.2.100\n}\n}\n"
	service  = "virtual_server 192.0.2.100 80 {\ndelay_loop 1\nlb_kind DR\nprotocol TCP\nreal_server 192.0.2.12 80 {\n%s}\n}\n"
)

// timerSlack is TimerSlackNSec of deploy/systemd/drover.service. The unit of 0.4.0 has none.
const timerSlack = time.Millisecond

// A contender is a program that can be the director.
type contender struct {
	name    string
	command []string
	slack   time.Duration
}

// A director is a running contender, with its cost in each run.
type director struct {
	name         string
	pid          int
	addresses    func() []string
	wakeUps, cpu rounds.Values // a second, and in ms a minute
}

// TestBench prints the wake-ups and the CPU time of a MASTER with one VIP and one service, beside 0.4.0 at the same time.
// The rows differ by what is configured. keepalived runs only the file's VRRP, so that the kernel needs no ip_vs.
func TestBench(t *testing.T) {
	options := must.Get(rounds.FromEnvironment(3))
	drovers := []contender{
		{name: "0.4.0", command: []string{release.Program(t, release.V040), "director", "-l"}},
		{name: "Drover", command: []string{cmp.Or(os.Getenv("DROVER"), "drover"), "director", "-l"}, slack: timerSlack},
	}
	all := append(slices.Clone(drovers),
		contender{name: "keepalived", command: []string{"keepalived", "-nlGP", "-r", filepath.Join(t.TempDir(), "vrrp.pid")}})

	table := rounds.Table{Title: "An idle director", Columns: []string{"case", "program", "wake-ups/s", "CPU ms/min", "times 0.4.0"}}
	for _, row := range []struct {
		name, file string
		contenders []contender
	}{
		{"advert 1 s", fmt.Sprintf(instance+service, 1, ""), all},
		{"advert 0.1 s", fmt.Sprintf(instance+service, 0.1, ""), all},
		{"and TCP_CHECK", fmt.Sprintf(instance+service, 1, "TCP_CHECK {\n}\n"), drovers},
		{"no VRRP", fmt.Sprintf("static_ipaddress {\n192.0.2.100 dev e0\n}\n"+service, ""), drovers},
	} {
		if !options.Chosen(row.name) {
			continue
		}

		t.Run(row.name, func(t *testing.T) {
			directors := measure(t, row.contenders, row.file, options.Rounds)
			for _, d := range directors {
				ratio := d.cpu.Over(directors[0].cpu)
				table.Row(map[string]any{"case": row.name, "program": d.name, "wake_ups_per_second": d.wakeUps, "cpu_ms_per_minute": d.cpu},
					row.name, d.name, fmt.Sprintf("%.0f", d.wakeUps.Median()), d.cpu.Text(0), ratio.Text(2))
			}
		})
	}

	must.NoError(t, table.Print(os.Stdout))
}

// measure runs the contenders at the same time, each on a host of its own.
func measure(t *testing.T, contenders []contender, file string, runs int) (directors []*director) {
	links.Enter(t)
	for _, c := range contenders {
		directors = append(directors, c.start(t, file))
	}

	time.Sleep(20 * time.Second) // past the start, the gratuitous ARPs and the first probes
	for _, d := range directors {
		if addresses := strings.Join(d.addresses(), " "); !strings.Contains(addresses, "192.0.2.100") {
			t.Fatalf("the host of %s has no VIP: %s", d.name, addresses)
		}
	}

	var group sync.WaitGroup
	for _, d := range directors {
		group.Go(func() { d.measure(runs) })
	}
	group.Wait()

	return directors
}

func (c contender) start(t *testing.T, text string) *director {
	folder := t.TempDir()
	file := filepath.Join(folder, "keepalived.conf")
	must.NoError(t, os.WriteFile(file, []byte(text), 0o600))
	links.PrivateRun(t)

	cmd := exec.CommandContext(t.Context(), c.command[0], slices.Concat(c.command[1:], []string{"-f", file, "-p", folder + "/pid"})...)
	cmd.Env = append(os.Environ(), "STATE_DIRECTORY="+folder)
	cmd.Cancel = func() error { return cmd.Process.Signal(syscall.SIGTERM) }

	onHost := links.Other(t)
	onHost(func() {
		addServer(t)
		must.NoError(t, unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(c.slack), 0, 0, 0)) // the process inherits it; 0 is the default
		must.NoError(t, cmd.Start())
	})
	t.Cleanup(func() { _ = cmd.Wait() }) // the signal ends it

	return &director{name: c.name, pid: cmd.Process.Pid, addresses: func() (addresses []string) {
		onHost(func() { addresses = links.Addresses(t) })
		return addresses
	}}
}

func (d *director) measure(runs int) {
	const span = 10 * time.Second

	for range runs {
		wakeUpsBefore, cpuBefore := usage(d.pid)
		time.Sleep(span)
		wakeUps, cpu := usage(d.pid)

		d.wakeUps = append(d.wakeUps, float64(wakeUps-wakeUpsBefore)/span.Seconds())
		d.cpu = append(d.cpu, 1000*(cpu-cpuBefore).Seconds()/span.Minutes())
	}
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
