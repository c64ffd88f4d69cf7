package failover

import (
	"context"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/vishvananda/netns"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/net/announce"
	"github.com/drover-lvs/drover/test/links"
	"github.com/drover-lvs/drover/test/must"
)

// A testHost is a network namespace with eth0 and eth1, in which an announce.Manager follows configuration files.
type testHost struct {
	*announce.Manager
	t    *testing.T
	stop func()
}

func withHost(t *testing.T, f func(h *testHost)) {
	t.Helper()
	t.Parallel()

	links.Within(t, func() {
		h := &testHost{t: t, stop: func() {}}
		h.Manager = announce.NewManager(announce.Options{Kernel: &announce.Host{}, Log: func(text string) { t.Log(text) }})
		defer func() { h.stop() }()
		f(h)
	}, links.Interface{Name: "eth0", Addresses: []string{"192.0.2.1/24", "2001:db8::1/64"}}, links.Interface{Name: "eth1", Addresses: []string{"203.0.113.1/24"}})
}

// load applies a file, in which ";" stands for a line break, and makes this host MASTER of the named instances alone.
func (h *testHost) load(text string, master ...string) {
	h.t.Helper()

	file := filepath.Join(h.t.TempDir(), "k.conf")
	must.NoError(h.t, os.WriteFile(file, []byte(strings.ReplaceAll(text, ";", "\n")), 0o600))
	c, _, err := config.Load(file, config.Options{})
	must.NoError(h.t, err)

	all := []announce.Resources{staticOf(&c.VRRP)}
	own := map[string]bool{}
	for i := range c.VRRP.Instances {
		r := resourcesOf(&c.VRRP.Instances[i], c)
		r.Lasts = 0 // there are no adverts to renew the addresses
		all = append(all, r)
		own[r.Name] = slices.Contains(master, r.Name)
	}

	h.Set(all)
	h.SetOwned(own)
}

// start runs the Manager in the namespace, until h.stop.
func (h *testHost) start() {
	ns, err := netns.Get()
	must.NoError(h.t, err)

	ctx, cancel := context.WithCancel(h.t.Context())
	var running sync.WaitGroup
	running.Go(func() {
		defer ns.Close()
		if err := links.In(ns, func() error { h.Run(ctx); return nil }); err != nil {
			h.t.Error(err)
		}
	})

	h.stop = func() {
		cancel()
		running.Wait()
	}
}

func (h *testHost) sh(script string) string {
	h.t.Helper()
	out, err := exec.Command("sh", "-ec", script).CombinedOutput()
	if err != nil {
		h.t.Fatalf("%s: %v: %s", script, err, out)
	}
	return string(out)
}

// hostState lists addresses, routes and rules, without those that the namespace starts with.
const hostState = `{ ip -o address | awk '{print $4, "on", $2}'; ip -N -o route show table all; ip -N rule; ip -N -6 rule; } |
	grep -Ev 'proto 2 |^(0|3276[67]):|^(192.0.2.1/24|2001:db8::1/64|203.0.113.1/24) on' | sed 's/ pref medium//; s/\\//g' || :`

// await waits until a script prints the wanted lines, in any order.
func (h *testHost) await(when, script string, want ...string) {
	h.t.Helper()

	slices.Sort(want)
	h.poll(when, func() string {
		var got []string
		for line := range strings.Lines(h.sh(script)) {
			got = append(got, strings.Join(strings.Fields(line), " "))
		}
		slices.Sort(got)
		return cmp.Diff(want, got)
	})
}

func (h *testHost) awaitProblems(when string, want ...string) {
	h.t.Helper()

	h.poll(when, func() string {
		var got []string
		for _, p := range h.Problems() {
			got = append(got, p.Owner+": "+p.Error)
		}
		return cmp.Diff(want, got)
	})
}

func (h *testHost) poll(when string, diff func() string) {
	h.t.Helper()

	for end := time.Now().Add(20 * time.Second); ; time.Sleep(50 * time.Millisecond) {
		d := diff()
		if d == "" {
			return
		}
		if time.Now().After(end) {
			h.t.Fatalf("%s (-want +got):\n%s", when, d)
		}
	}
}

// vrrpInstance returns the instance VI_n, with the VIP 192.0.2.10n.
func vrrpInstance(n, more string) string {
	return "vrrp_instance VI_" + n + " {;interface eth0;virtual_router_id " + n + ";virtual_ipaddress {;192.0.2.10" + n + ";};" + more + ";};"
}
