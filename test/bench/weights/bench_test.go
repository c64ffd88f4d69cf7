//go:build bench

package weights

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/load"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/test/bench/rounds"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/system"
)

const (
	quota   = 30  // percent of a core, for each server
	rate    = 200 // requests a second: about half of what the pool can do with the slow server
	round   = 5 * time.Second
	timeout = 2 * time.Second // a request that fails counts with this latency
	settle  = 20 * time.Second
	slow    = "rs3"
)

type bench struct {
	*system.Cluster
	t      *testing.T
	folder string
	dials  atomic.Int64
}

// figures have a value for each round: latencies in milliseconds, and percentages of the requests.
type figures struct {
	p50, p99, failed, share rounds.Values
	weights                 []int32 // at the end
}

func TestBench(t *testing.T) {
	options, err := rounds.FromEnvironment(3)
	must.NoError(t, err)
	b, groups := newBench(t)

	table := rounds.Table{Title: "A slow server", Columns: []string{"", "p50, ms", "p99, ms", "failed, %", "to " + slow + ", %", "weights"}}
	row := func(name string, f *figures) {
		record := map[string]any{"case": name, "p50_ms": f.p50, "p99_ms": f.p99}
		table.Row(record, name, f.p50.Text(2), f.p99.Text(1), fmt.Sprintf("%.0f", f.failed.Median()), fmt.Sprintf("%.0f", f.share.Median()), fmt.Sprint(f.weights))
	}

	if options.Chosen("equal") {
		var plain, byLoad figures
		for range options.Rounds {
			b.measure(&plain, "wrr", "off", time.Second, 1)
			b.measure(&byLoad, "wrr", "on", 5*time.Second, 1)
		}

		row("equal: wrr", &plain)
		row("equal: wrr by load", &byLoad)
		table.Note("Equal servers, by load over wrr: p50 %s, p99 %s.",
			byLoad.p50.Over(plain.p50).Text(2), byLoad.p99.Over(plain.p99).Text(2))
	}

	if options.Chosen("slow") {
		groups[slow].limit(quota / 5)
		var wrr, wlc, wrrByLoad, wlcByLoad figures
		b.measure(&wlc, "wlc", "off", 2*time.Second, options.Rounds)
		b.measure(&wlcByLoad, "wlc", "on", settle, options.Rounds)
		b.measure(&wrr, "wrr", "off", 2*time.Second, options.Rounds)
		b.measure(&wrrByLoad, "wrr", "on", settle, options.Rounds)
		t.Log("\n" + b.Run(lab.Director, "drover status"))
		row("slow: wrr", &wrr)
		row("slow: wlc", &wlc)
		row("slow: wrr by load", &wrrByLoad)
		row("slow: wlc by load", &wlcByLoad)
		table.Note("A slow server, p99 of wrr by load: over wrr %s, over wlc %s.",
			wrrByLoad.p99.Over(wrr.p99).Text(3), wrrByLoad.p99.Over(wlc.p99).Text(2))
	}

	table.Note("%d requests a second. Each server has %d %% of a core, and the slow one %d %%.", rate, quota, quota/5)
	must.NoError(t, table.Print(os.Stdout))
}

// newBench starts a director, and on each server a web server and an agent in one cgroup.
func newBench(t *testing.T) (*bench, map[string]*cgroup) {
	b := &bench{t: t, folder: t.TempDir()}
	_, err := trust.MakeKeys(b.folder)
	must.NoError(t, err)
	b.Cluster = system.NewCluster(t, lab.Config{Mode: lab.DR, Family: lab.V4, Keepalived: b.configure("wrr", "off")})

	self, err := os.Executable()
	must.NoError(t, err)

	groups := map[string]*cgroup{}
	for _, node := range lab.Servers {
		g := newCgroup(t, b.Namespace(node))
		state := filepath.Join(b.folder, node)
		g.limit(quota)

		server := b.Command(t.Context(), self)
		server.Env = append(server.Env, serverVariable+"="+node)
		g.start(b.Cluster, node, server)
		must.NoError(t, os.WriteFile(state+".conf", fmt.Appendf(nil, "directors {\n name %s\n key_file %s/agent.key\n}\n", node, b.folder), 0o600))
		g.start(b.Cluster, node, b.Command(t.Context(), "drover", "agent", "-l", "-f", state+".conf", "--state", state))
		groups[node] = g
	}

	system.Eventually(t, time.Minute, func() string {
		time.Sleep(time.Second)
		machines := b.status().Machines
		if len(machines) == 0 || slices.ContainsFunc(machines, func(m status.Machine) bool { return m.Usage == nil || !m.Usage.Contained }) {
			return fmt.Sprintf("not all agents report their quota: %+v", machines)
		}
		return ""
	})

	return b, groups
}

// configure writes the director's file, and returns its path.
func (b *bench) configure(scheduler, byLoad string) string {
	text := fmt.Sprintf("drover {\n machines {\n key_file %s/director.key\n }\n}\n", b.folder)
	text += fmt.Sprintf("virtual_server 192.0.2.100 %d {\n protocol TCP\n lb_kind DR\n lb_algo %s\n weight_by_load %s\n",
		port, scheduler, byLoad)
	for i := range lab.Servers {
		text += fmt.Sprintf(" real_server 192.0.2.%d %d {\n }\n", 11+i, port)
	}

	file := filepath.Join(b.folder, "keepalived.conf")
	must.NoError(b.t, os.WriteFile(file, []byte(text+"}\n"), 0o600))
	return file
}

func (b *bench) status() (s status.Snapshot) {
	out, _ := b.Try(lab.Director, "drover status --json") // it exits with 1 while there is a problem
	must.NoError(b.t, json.Unmarshal([]byte(out), &s))
	return s
}

// dial connects from the client's next port, as many clients would. In direct routing, a port that returns within two
// minutes gets the server that it had before, whatever the weights.
func (b *bench) dial(ctx context.Context, network, address string) (conn net.Conn, err error) {
	dialer := net.Dialer{LocalAddr: &net.TCPAddr{Port: 1024 + int(b.dials.Add(1)%64000)}}
	err = b.Do(lab.Client, func() error {
		conn, err = dialer.DialContext(ctx, network, address)
		return err
	})
	return conn, err
}

// measure sends a steady load, and adds to f the rounds that follow the warm-up.
func (b *bench) measure(f *figures, scheduler, byLoad string, warmUp time.Duration, count int) {
	b.configure(scheduler, byLoad)
	b.Run(lab.Director, "drover reload")

	samples := make([][]load.Sample, count)
	_, err := load.Run(b.t.Context(), load.Options{
		URL: fmt.Sprintf("http://192.0.2.100:%d/", port), Rate: rate, Duration: warmUp + time.Duration(count)*round, Timeout: timeout, ServerHeader: "X-Server",
		Dial: b.dial,
		Each: func(s load.Sample) {
			if i := int((s.Due - warmUp) / round); s.Due >= warmUp && i < count {
				samples[i] = append(samples[i], s)
			}
		},
	})
	must.NoError(b.t, err)

	for _, all := range samples {
		f.add(all)
	}

	f.weights = nil
	for _, s := range b.status().VirtualServers[0].Servers {
		f.weights = append(f.weights, s.Weight)
	}
}

func (f *figures) add(samples []load.Sample) {
	var took []float64
	var failed, toSlow float64
	for _, s := range samples {
		if s.Cause != "" {
			failed++
			s.Latency = timeout
		} else if s.Server == slow {
			toSlow++
		}

		took = append(took, s.Latency.Seconds()*1000)
	}

	slices.Sort(took)
	n := len(took)
	f.p50 = append(f.p50, took[n/2])
	f.p99 = append(f.p99, took[n*99/100])
	f.failed = append(f.failed, 100*failed/float64(n))
	f.share = append(f.share, 100*toSlow/float64(n))
}
