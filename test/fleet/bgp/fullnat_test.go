//go:build fleet

package bgp

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/fleet"
	"github.com/drover-lvs/drover/internal/lab/transfer"
	"github.com/drover-lvs/drover/internal/sys/sysctl"
	"github.com/drover-lvs/drover/test/fleet/harness"
)

// A fullNATSite has servers behind the router, so that only BGP brings their replies to a director.
type fullNATSite struct {
	site
	settings fleet.Settings
	services []netip.AddrPort // IPv4, IPv6, NAT64, and the SYN proxy
}

func upFullNAT(t *testing.T, name string) fullNATSite {
	t.Helper()

	s := fullNATSite{site: up(t, name, &fleet.Config{Lab: lab.Config{Mode: lab.FNAT, Layout: lab.Remote}})}
	s.services = s.Services()
	for i, lines := range []string{"lvs_sched mh\nmh-port", "lvs_sched rr\nsyn_proxy"} {
		vip := s.Topology.VIPs[1-i]
		s.services = append(s.services, netip.AddrPortFrom(vip, 8080))
		s.settings.More += fmt.Sprintf("virtual_server %v 8080 {\nprotocol TCP\nlvs_method FNAT\nladdr_group_name %s\n%s\nreal_server %v 8080 {\nTCP_CHECK {\n}\n}\n}\n",
			vip, fleet.LocalGroup, lines, s.Topology.Addr(lab.Servers[0], lab.V4))
	}

	s.settings.More += fmt.Sprintf("virtual_server %v 53 {\nprotocol UDP\nlvs_method FNAT\nladdr_group_name %s\nreal_server %v 53 {\n}\n}\n",
		s.Topology.VIPs[0], fleet.LocalGroup, s.Topology.Addr(lab.Servers[0], lab.V4))
	s.must(s.Write(s.settings, s.Directors...))

	for _, node := range slices.Concat(s.Directors, lab.Servers, []string{lab.Gate}) {
		s.must(s.Do(node, func() error { return sysctl.Set("net/ipv4/conf/all/rp_filter", "1") }))
	}

	return s
}

// open opens each downloads and as many uploads to each service.
func (s fullNATSite) open(each int) *transfer.Set {
	s.t.Helper()
	transfers := transfer.New(s.Lab, each, s.services...)
	s.t.Cleanup(transfers.Close)
	s.must(transfers.Fill(s.t.Context()))
	return transfers
}

// carry waits until every transfer has carried data since a change.
func (s fullNATSite) carry(change string, transfers *transfer.Set) {
	s.t.Helper()

	since := time.Now()
	s.await(func() string { return fmt.Sprintf("<%d stand still>", transfers.Standing(since)) }, "<0 ")

	tally := transfers.Tally()
	if tally.Lost() > 0 {
		s.t.Fatalf("%s: %+v, want none broken", change, tally)
	}

	s.t.Logf("%s: %d open, longest stall %v", change, tally.Open, tally.Longest.Round(time.Millisecond))
}

// awaitLocal waits until the router sends a director's local addresses to just these directors.
func (s fullNATSite) awaitLocal(owner string, want ...string) {
	s.t.Helper()
	for _, a := range s.Local(owner) {
		s.await(func() string { return fmt.Sprint(s.NextHops(a)) }, fmt.Sprint(want, error(nil)))
	}
}

// openOn lists a director's connections, without those in TIME_WAIT.
func (s fullNATSite) openOn(node string) string {
	lines := slices.Collect(strings.Lines(s.typed(node, "ipvsadm -Lnc")))
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool { return strings.Contains(line, "TIME_WAIT") }), "")
}

// dial opens a connection to each service, and returns a function that makes a request on each.
func (s fullNATSite) dial() (ask func()) {
	s.t.Helper()

	conns := make([]net.Conn, len(s.services))
	for i, at := range s.services {
		s.must(s.Do(lab.Client, func() (err error) {
			conns[i], err = (&net.Dialer{Timeout: harness.Timeout}).DialContext(s.t.Context(), "tcp", at.String())
			return err
		}))
		s.t.Cleanup(func() { conns[i].Close() })
	}

	return func() {
		s.t.Helper()

		for _, conn := range conns {
			s.must(conn.SetDeadline(time.Now().Add(harness.Timeout)))
			_, err := io.WriteString(conn, "GET / HTTP/1.1\r\nHost: lab\r\n\r\n")
			s.must(err)
			response, err := http.ReadResponse(bufio.NewReader(conn), nil)
			s.must(err)
			s.must(response.Body.Close()) // reads the rest
		}
	}
}

// flow opens a UDP flow, and returns a function that waits for an echo on it.
func (s fullNATSite) flow() (echo func()) {
	s.t.Helper()

	var conn *net.UDPConn
	s.must(s.Do(lab.Client, func() (err error) {
		conn, err = net.DialUDP("udp", nil, net.UDPAddrFromAddrPort(netip.AddrPortFrom(s.Topology.VIPs[0], 53)))
		return err
	}))
	s.t.Cleanup(func() { conn.Close() })

	sent := 0
	return func() {
		s.t.Helper()

		sent++
		s.await(func() string {
			answer := make([]byte, 1500)
			_, err := fmt.Fprintf(conn, "<%d>", sent)
			s.must(errors.Join(err, conn.SetReadDeadline(time.Now().Add(100*time.Millisecond))))
			n, _ := conn.Read(answer) // a loss shows as no echo
			return string(answer[:n])
		}, fmt.Sprintf("<%d>", sent))
	}
}

func TestFullNATBreaksNoConnection(t *testing.T) {
	t.Parallel()

	s := upFullNAT(t, "fnat")
	ctx := t.Context()
	first := s.Directors[0]
	second := s.Directors[1]
	third := s.Directors[2]

	s.must(s.Join(ctx, first))
	transfers := s.open(4)                      // all belong to the first director
	arrivals := s.Arrive(40, s.services[:3]...) // a move loses the SYN proxy's handshakes

	mistaken := s.settings
	mistaken.LocalOf = first
	s.must(s.Write(mistaken, third))
	s.must(s.StartServer(ctx, third))
	s.must(s.Join(ctx, second))
	s.await(func() string { return s.typed(third, "drover status --json") }, "bgp_local_shared")
	s.awaitLocal(first, first)
	s.must(s.AwaitRoutes(ctx, false, third))
	s.must(s.Write(s.settings, third))
	s.typed(third, "drover reload")
	s.must(s.AwaitRoutes(ctx, true, third))
	s.carry("added", transfers)

	s.await(func() string { return fmt.Sprint(s.Exec(ctx, first, "drover", "bgp", "drain", "--no-wait")) }, "<nil>")
	drained := make(chan string, 1)
	go func() {
		out, err := s.Exec(ctx, first, "drover", "bgp", "drain")
		drained <- fmt.Sprint(string(out), err)
	}()

	s.must(s.AwaitRoutes(ctx, false, first))
	s.await(func() string { return s.typed(first, "drover status") + s.openOn(first) }, "connections left: 32")
	s.carry("drained", transfers)
	s.typed(first, "drover reload")
	s.carry("reloaded", transfers)
	if len(drained) > 0 {
		t.Fatalf("the drain has ended before the connections: %s", <-drained)
	}
	if tally := transfers.End(); tally.Open != 32 {
		t.Errorf("at the end: %+v, want 32 complete", tally)
	}

	ended := time.Now()
	s.await(func() string { return fmt.Sprintf("<%d ended>\n%s", len(drained), s.openOn(first)) }, "<1 ended>")
	if out := <-drained; !strings.Contains(out, "is drained") || !strings.HasSuffix(out, "<nil>") {
		t.Errorf("the drain says: %s", out)
	}

	t.Logf("the drain has ended %v after the last connection", time.Since(ended).Round(time.Millisecond))
	s.awaitLocal(first)
	count := arrivals.End()
	served, broken := count.Totals()
	t.Logf("%d new connections", served)
	if broken > 0 || served == 0 {
		t.Errorf("new connections: %+v, want none broken", count)
	}

	for _, node := range s.Directors {
		for _, found := range problemCode.FindAllStringSubmatch(s.typed(node, "drover logs --json"), -1) {
			if !slices.Contains([]string{"bgp", "bfd", "sync"}, found[1]) {
				t.Errorf("a false problem on %s: %s", node, found[0])
			}
		}
	}
}

// TestFullNATWithoutOwner measures what a restart and a power cut cost: the owner's connections
// wait for it, and no others.
func TestFullNATWithoutOwner(t *testing.T) {
	t.Parallel()

	s := upFullNAT(t, "owner")
	ctx := t.Context()
	first := s.Directors[0]
	second := s.Directors[1]

	s.must(s.Join(ctx, first))
	firsts := s.open(4)
	askFirsts := s.dial()
	echo := s.flow()

	askFirsts()
	echo()
	s.must(s.Join(ctx, second))
	s.await(func() string { return fmt.Sprint(s.Exec(ctx, first, "drover", "bgp", "drain", "--no-wait")) }, "<nil>")
	s.must(s.AwaitRoutes(ctx, false, first))

	seconds := s.open(4)
	s.typed(first, "drover bgp resume")
	s.must(s.AwaitRoutes(ctx, true, first))
	s.carry("before, its own", firsts)
	s.carry("before, the other's", seconds)

	s.must(s.StopServer(ctx, first))
	s.must(s.Join(ctx, first))
	s.carry("restarted, its own", firsts)
	s.carry("restarted, the other's", seconds)

	echo()
	began := time.Now()
	s.must(s.CutPower(ctx, first))
	s.must(s.AwaitRoutes(ctx, false, first))
	s.awaitLocal(first)

	since := time.Now()
	s.carry("without power, the other's", seconds)
	t.Logf("without power, its own: %d of 32 stand still", firsts.Standing(since))
	firsts.Close() // they give up sooner than a slow machine loads a data path
	echo()
	t.Logf("without power, its UDP flow: answered after %v", time.Since(began).Round(time.Millisecond))
	s.must(s.Plug(first))
	s.must(s.Join(ctx, first))
	t.Logf("it is back after %v", time.Since(began).Round(time.Millisecond))
	askFirsts() // it has them back from its peer
	if tally := seconds.End(); tally.Open != 32 {
		t.Errorf("at the end: %+v, want 32 complete", tally)
	}
}
