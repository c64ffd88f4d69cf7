//go:build kernel61

package kernel

import (
	"bytes"
	"fmt"
	"io"
	"net"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
)

// TestSCTP runs real associations through ip_vs and through Drover at TC, and compares the servers
// that they reach, their entries and the servers' connection counts. TestTraffic compares single
// packets and their counters, at XDP.
func TestSCTP(t *testing.T) {
	for _, module := range []string{"sctp", "ipip", "ip6_tunnel"} {
		(*namespace)(nil).in(t, "", "modprobe", module)
	}

	kernel := newSCTPSite(t)
	want := kernel.associate(t, func(rules string) string { return kernel.director.in(t, rules, "ipvsadm", "-R") })

	drover := newSCTPSite(t)
	kept := &keptTable{}

	must.NoError(t, drover.director.run(func() error {
		_, err := datapath.Load(datapath.Options{Interfaces: []string{"net1", "net2", "net3"}, Connections: 1024, Hook: "tc"})
		return err
	}))
	t.Cleanup(func() {
		must.NoError(t, drover.director.run(func() error { return firstError(kept.end(), datapath.Unload()) }))
	})

	got := drover.associate(t, func(rules string) string {
		var r result
		must.NoError(t, drover.director.run(func() error {
			r = inProcess(kept, "ipvsadm", []string{"-R"}, rules)
			return nil
		}))

		if r.Status != 0 {
			t.Fatalf("ipvsadm -R: %+v", r)
		}

		return r.Stdout
	})

	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-ip_vs +drover):\n%s", diff)
	}
}

// associate tries each method and family, while less and less is offloaded. It returns what it saw. restore runs rules
// as ipvsadm -R does.
func (s *sctpSite) associate(t *testing.T, restore func(rules string) string) (saw []string) {
	t.Helper()

	port := uint16(4000)
	for _, round := range []struct {
		name    string
		finish  []*namespace
		methods []string
	}{
		{"all offloaded", nil, []string{"-m", "-g"}},
		{"the director finishes the packets", []*namespace{s.director}, []string{"-m"}},
		{"nothing offloaded", []*namespace{s.client, s.servers[0], s.servers[1]}, []string{"-m", "-g", "-i"}},
	} {
		finishPackets(t, round.finish...)

		for _, method := range round.methods {
			for _, f := range sctpFamilies {
				port += 10
				begin := time.Now()
				saw = append(saw, s.useService(t, restore, f, method, port)...)
				t.Logf("%s, %s to %s: %s", round.name, method, f.vip(), time.Since(begin).Round(time.Millisecond))
			}
		}
	}

	return saw
}

// useService opens three associations from the ports at first and after, uses them, and closes them.
func (s *sctpSite) useService(t *testing.T, restore func(string) string, f sctpFamily, method string, first uint16) (saw []string) {
	t.Helper()

	vip := netip.AddrPortFrom(f.vip(), sctpPort)
	from := f.directClient()
	serverPort := uint16(sctpPort)
	if method == "-m" {
		from = f.at(1, 1)
		serverPort = sctpServerPort
	}

	rules := fmt.Sprintf("-C\n-A --sctp-service %s -s rr\n", vip)
	for i := range s.servers {
		rules += fmt.Sprintf("-a --sctp-service %s -r %s %s\n",
			vip, netip.AddrPortFrom(f.at(2+i, 2), serverPort), method)
	}

	restore(rules)
	var open []net.Conn
	for port := first; port < first+3; port++ {
		c := s.dial(t, netip.AddrPortFrom(from, port), vip)
		size := 100
		if port == first {
			size = 64 << 10 // full packets, which are too large for the tunnel at first
		}

		open = append(open, c)
		saw = append(saw, fmt.Sprintf("port %d reaches server %c", port, echo(t, c, size)))
	}

	list := func(state string) {
		var entries []string
		must.Eventually(t, fmt.Sprintf("three associations in %s, by %s to %s", state, method, vip), func() bool {
			entries = nil
			for line := range strings.Lines(restore("-Lnc\n")) {
				w := strings.Fields(line)
				if len(w) == 6 && w[2] == state && strings.Contains(w[3], fmt.Sprint(":", first/10)) {
					entries = append(entries, strings.Join(slices.Delete(w, 1, 2), " ")) // without the timer
				}
			}

			return len(entries) == len(open)
		})

		slices.Sort(entries)
		saw = append(saw, entries...)
		for line := range strings.Lines(restore("-Ln\n")) {
			if w := strings.Fields(line); len(w) == 6 && w[0] == "->" { // without InActConn, which has entries of earlier rounds
				saw = append(saw, strings.Join(w[:5], " "))
			}
		}
	}

	list("ESTABLISHED")
	for _, c := range open {
		must.NoError(t, c.Close())
	}

	list("CLOSED")
	return saw
}

// echo returns the name of the server, and checks that it sends back so many bytes unchanged.
func echo(t *testing.T, c net.Conn, size int) byte {
	t.Helper()

	must.NoError(t, c.SetDeadline(time.Now().Add(waitTimeout)))
	sent := lab.Pattern(0, size)
	got := make([]byte, 1+size)
	_, err := io.ReadFull(c, got[:1])
	must.NoError(t, err)

	written := make(chan error, 1)
	go func() {
		_, err := c.Write(sent)
		written <- err
	}()

	_, err = io.ReadFull(c, got[1:])
	must.NoError(t, firstError(err, <-written))
	if !bytes.Equal(sent, got[1:]) {
		t.Fatalf("the echo of %d bytes differs", size)
	}

	return got[0]
}
