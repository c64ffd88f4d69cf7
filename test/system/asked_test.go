package system

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/test/must"
	"github.com/drover-lvs/drover/test/tier"
)

// explained has the fields of `drover explain --json` that these tests read.
type explained struct {
	Verdict   string   `json:"verdict"`
	Outcome   string   `json:"outcome"`
	Mark      uint32   `json:"mark"`
	MarkRules []string `json:"mark_rules"`
	Access    string   `json:"access_rule"`
	Known     bool     `json:"known"`
	Service   string   `json:"service"`
	Server    string   `json:"server"`
	Device    string   `json:"device"`
	Advice    string   `json:"advice"`
	Frame     []byte   `json:"frame"`
	Choices   []struct {
		Server string `json:"server"`
		Why    string `json:"why"`
	} `json:"choices"`
}

func (c *cluster) explain(arguments string) (e explained) {
	c.t.Helper()
	must.NoError(c.t, json.Unmarshal([]byte(c.run(lab.Director, "drover explain --json "+arguments)), &e))
	return e
}

// clientAddress returns the client's address with a port.
func (c *cluster) clientAddress(f lab.Family, port int) string {
	if f == lab.V6 {
		return fmt.Sprintf("[%s]:%d", c.Topology.Addr(lab.Client, f), port)
	}
	return fmt.Sprintf("%s:%d", c.Topology.Addr(lab.Client, f), port)
}

// state returns what explain must not change: rules, connections and counters. It leaves out expiry times, and the
// counters that ARP and ICMP raise.
func (c *cluster) state() string {
	expiry := regexp.MustCompile(`\b\d\d:\d\d\b`)
	state := c.run(lab.Director, "drover save") + c.run(lab.Director, "ipvsadm -Ln --stats --exact") +
		expiry.ReplaceAllString(strings.Join(c.connections(), "\n"), "")
	for _, counter := range c.status().Counters {
		if counter.Name != "other" && counter.Name != "protocol" {
			state += fmt.Sprintf("%s %s %d\n", counter.Verdict, counter.Name, counter.Value)
		}
	}

	return state
}

// TestExplain checks, for each kind of scheduler, that explain predicts what happens to a packet and changes nothing.
func TestExplain(t *testing.T) {
	t.Parallel()

	inModes(t, lab.NAT, func(c *cluster) {
		c.ipvsadm("--set 900 900 900") // no connection may end while states are compared

		for _, f := range families {
			c.balance(f, "rs1", "rs2", "rs3")
			c.servers(f, 6) // so that the ways are known

			port := map[lab.Family]int{lab.V4: 20000, lab.V6: 21000}[f] // one socket has both families
			for i, scheduler := range []string{"rr", "wlc", "mh"} {
				if testing.Short() && i > 0 { // each question loads the programs
					break
				}
				c.ipvsadm("-E -t " + c.vip(f, 80) + " -s " + scheduler)
				c.explainOne(f, port+i)
			}

			known := "tcp " + c.clientAddress(f, port) + " " + c.vip(f, 80) + " --flags A"
			if e := c.explain(known); !e.Known || e.Verdict != "forward" || e.Server == "" {
				c.t.Errorf("%s: %+v", known, e)
			}
		}
	})
}

func TestSlowExplain(t *testing.T) {
	tier.Slow(t)
	TestExplain(t)
}

// explainWithoutChange is explain, and fails if each attempt changes the state. The state also changes by itself: the
// last packets of a request may be under way, and entries in TIME_WAIT expire after two minutes.
func (c *cluster) explainWithoutChange(packet string) explained {
	c.t.Helper()

	const attempts = 10
	for attempt := 1; ; attempt++ {
		before := c.state()
		e := c.explain(packet)

		change := cmp.Diff(before, c.state())
		if change == "" {
			return e
		}
		if attempt == attempts {
			c.t.Fatalf("%s: asking changed the state: %s", packet, change)
		}
	}
}

func (c *cluster) explainOne(f lab.Family, port int) {
	c.t.Helper()

	packet := "tcp " + c.clientAddress(f, port) + " " + c.vip(f, 80)
	e := c.explainWithoutChange(packet)

	server, err := c.askFromPort(lab.Client, port, c.vip(f, 80), limit)
	must.NoError(c.t, err)

	want := c.rip(server, f, c.serverPort())
	if e.Verdict != "forward" || e.Server != want || e.Known || len(e.Choices) != 3 {
		c.t.Errorf("%s: %+v, and the server was %s", packet, e, want)
	}

	chosen := 0
	for _, choice := range e.Choices {
		if choice.Why == "chosen" && choice.Server == e.Server {
			chosen++
		}
	}

	mac := c.macBehind(server)
	if chosen != 1 || len(e.Frame) < 60 || !slices.Contains(mac, fmt.Sprintf("%x", e.Frame[:6])) {
		c.t.Errorf("%s: %+v, the next hop has %v", packet, e, mac)
	}
}

// macBehind returns the MAC addresses that a frame for a server can go to: the server's and the router's.
func (c *cluster) macBehind(server string) (macs []string) {
	for _, p := range c.Topology.Ports {
		if p.Node == server || p.Node == lab.Gate {
			macs = append(macs, fmt.Sprintf("%x", []byte(p.MAC)))
		}
	}
	return macs
}

// TestSlowExplainDevice: explain names the way out of a reply, and the way to a server that has never answered.
func TestSlowExplainDevice(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.NAT, Family: lab.V4})
	f := lab.V4
	c.ipvsadm("-A -t " + c.vip(f, 81))
	c.ipvsadm("-a -t " + c.vip(f, 81) + " -r 198.51.100.99 -m")

	e := c.explain("tcp " + c.clientAddress(f, 20000) + " " + c.vip(f, 81))
	if e.Device != "eth1" || !strings.Contains(e.Advice, "MAC") {
		t.Errorf("to a silent server: %+v", e)
	}

	c.balance(f, "rs1")
	var open net.Conn
	if err := c.Do(lab.Client, func() (err error) {
		open, err = net.DialTimeout("tcp", c.vip(f, 80), limit)
		return err
	}); err != nil {
		t.Fatal(err)
	}
	defer open.Close()

	if e := c.explain("tcp " + c.rip("rs1", f, c.serverPort()) + " " + open.LocalAddr().String() + " --flags A"); e.Device != "eth0" {
		t.Errorf("a reply: %+v", e)
	}

	server := c.rip("rs2", f, 3868)
	c.ipvsadm("-A --sctp-service " + c.vip(f, 80))
	c.ipvsadm("-a --sctp-service " + c.vip(f, 80) + " -m -r " + server)
	if e := c.explain("sctp " + open.LocalAddr().String() + " " + c.vip(f, 80)); e.Known || e.Server != server || e.Device != "eth1" {
		t.Errorf("SCTP with the ports of a TCP connection: %+v", e)
	}
}

// TestSlowExplainRefusals: explain names the rule that denies, the mark and its service, and what is no service.
func TestSlowExplainRefusals(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.DR, Family: lab.V4})
	f := lab.V4
	c.balance(f, "rs1")

	from := c.clientAddress(f, 4000)
	if e := c.explain("tcp " + from + " " + c.vip(f, 81)); e.Outcome != "not_ours" || e.Service != "" {
		t.Errorf("no service: %+v", e)
	}

	c.ipvsadm("-A -f 7 -s rr")
	c.ipvsadm("-a -f 7 -g -r " + c.rip("rs2", f, 0))
	c.run(lab.Director, "drover mark add --mark 7 --proto tcp --dst "+c.Topology.VIP(f).String()+" --dport 443")

	e := c.explain("tcp " + from + " " + c.vip(f, 443))
	if e.Mark != 7 || len(e.MarkRules) != 1 || !strings.Contains(e.MarkRules[0], "--dport 443") || e.Service != "mark/7" {
		t.Errorf("by mark: %+v", e)
	}

	c.run(lab.Director, "drover acl add deny "+c.Topology.Addr(lab.Client, f).String()+" --service "+c.Topology.VIP(f).String()+" --reason scanner")
	e = c.explain("tcp " + from + " " + c.vip(f, 80))
	if e.Outcome != "access" || !strings.Contains(e.Access, "scanner") {
		t.Errorf("denied: %+v", e)
	}

	c.run(lab.Director, "drover acl flush")
	c.ipvsadm("-e -g -w 0 -t " + c.vip(f, 80) + " -r " + c.rip("rs1", f, 80))
	e = c.explain("tcp " + from + " " + c.vip(f, 80))
	if e.Outcome != "unreachable" || len(e.Choices) != 1 || e.Choices[0].Why != "its weight is 0" {
		t.Errorf("weight 0: %+v", e)
	}

	for line, want := range map[string]string{
		"explain tcp 192.0.2.7 192.0.2.1:80":             "ADDRESS:PORT",
		"explain icmp 192.0.2.7:1 192.0.2.1:80":          "expected tcp, udp or sctp",
		"explain tcp 192.0.2.7:1 [2001:db8::1]:80":       "different families",
		"explain tcp 192.0.2.7:1 192.0.2.1:80 --in nope": "does not exist",
		"explain tcp 192.0.2.7:1 192.0.2.1:80 --flags X": "expected any of S, F, R and A",
		"explain tcp 192.0.2.7:70000 192.0.2.1:80":       "ADDRESS:PORT",
		"trace port":                         "needs a value after it",
		"trace host nobody":                  "ADDRESS/BITS",
		"capture /nowhere/x.pcapng --for 1s": "no such file",
		"incident --since yesterday":         "invalid",
	} {
		if _, err := c.try(lab.Director, "drover "+line); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %q", line, err, want)
		}
	}
}

// TestTraceAndCapture: trace shows a connection's packets by both directions of NAT, and capture keeps each before
// and after, in a file that tcpdump reads.
func TestTraceAndCapture(t *testing.T) {
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.NAT, Family: lab.V4})
	f := lab.V4
	c.balance(f, "rs1")
	c.servers(f, 2)
	c.run(lab.Director, "drover mark add --mark 9 --proto tcp --dport 80") // no service's: it is seen, and no more

	client := c.Topology.Addr(lab.Client, f).String()
	file := filepath.Join(t.TempDir(), "x.pcapng")
	trace := c.whileAsking("drover trace proto tcp host "+client+" port 21000 --count 10", 21000)

	c.whileAsking("drover capture "+file+" proto tcp host "+client+" port 21001 --count 10", 21001)
	for _, want := range []string{client + ":21000 > " + c.vip(f, 80), "forward masq_in", "forward masq_out", "ESTABLISHED", "server " + c.rip("rs1", f, c.serverPort())} {
		if !strings.Contains(trace, want) {
			t.Errorf("trace has not %q:\n%s", want, trace)
		}
	}

	marked := regexp.MustCompile(`.* mark 9 .*`).FindAllString(trace, -1)
	if len(marked) != 1 || !strings.Contains(marked[0], "SYN_RECV") {
		t.Errorf("the first packet alone is marked, trace has %q", marked)
	}

	read := c.run(lab.Director, "tcpdump -n -r "+file)
	rip := c.Topology.Addr("rs1", f).String()
	for _, want := range []string{
		client + ".21001 > " + c.Topology.VIP(f).String() + ".80: Flags [S]",           // before
		client + ".21001 > " + rip + "." + fmt.Sprint(c.serverPort()) + ": Flags [S]",  // after
		rip + "." + fmt.Sprint(c.serverPort()) + " > " + client + ".21001: Flags [S.]", // the reply, before
		c.Topology.VIP(f).String() + ".80 > " + client + ".21001: Flags [S.]",          // and after
	} {
		if !strings.Contains(read, want) {
			t.Errorf("capture has not %q:\n%s", want, read)
		}
	}

	if strings.Contains(read, ".21000") {
		t.Errorf("capture has packets that trace left unread:\n%s", read)
	}
	if info, err := os.Stat(file); err != nil || info.Mode().Perm()&0o077 != 0 {
		t.Errorf("others may read the capture: %v, %v", info, err)
	}
}

// whileAsking runs a trace or capture on the director, sends a request from a client port meanwhile, and returns the
// output. It also checks that a second watcher is refused.
func (c *cluster) whileAsking(line string, port int) string {
	c.t.Helper()

	var text string
	var err error
	done := make(chan bool)
	go func() {
		defer close(done)

		for { // one of those below may watch just then
			text, err = c.try(lab.Director, line)
			if err == nil || !strings.Contains(err.Error(), "only one can run at a time") {
				return
			}
		}
	}()

	eventually(c.t, limit, func() string { // it has begun when another is refused
		_, err := c.try(lab.Director, "drover trace --for 10ms")
		if err == nil || !strings.Contains(err.Error(), "only one can run at a time") {
			return fmt.Sprintf("a second watcher: %v", err)
		}
		return ""
	})

	if _, err := c.askFromPort(lab.Client, port, c.vip(lab.V4, 80), limit); err != nil {
		c.t.Error(err)
	}

	<-done
	if err != nil {
		c.t.Fatal(err)
	}

	return text
}

// TestSlowIncident checks that the flight recorder has drops and refusals, and keeps them through an upgrade.
func TestSlowIncident(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	c := newCluster(t, lab.Config{Mode: lab.DR, Family: lab.V4})
	f := lab.V4
	c.balance(f, "rs1")

	client := c.Topology.Addr(lab.Client, f).String()
	if got := c.run(lab.Director, "drover incident"); got != "Nothing was dropped or refused.\n" {
		t.Errorf("a fresh data path: %s", got)
	}

	c.run(lab.Director, "drover acl add deny "+client)
	c.wantDropped(f, "access", 500*time.Millisecond)
	c.run(lab.Director, "drover acl flush")
	c.ipvsadm("-e -g -w 0 -t " + c.vip(f, 80) + " -r " + c.rip("rs1", f, 80))
	if _, err := c.try(lab.Client, "curl -s -m 30 "+c.url(f, "/")); err == nil {
		t.Error("a server of weight 0 answered")
	}

	tape := c.run(lab.Director, "drover incident")
	want := regexp.MustCompile(`(?m)^\d{4}-\d\d-\d\d$\n^[\d:.]+ +eth0 +TCP +` + regexp.QuoteMeta(client) + `:\d+ > 192\.0\.2\.100:80  drop access.*\n(.*\n)*.*answer unreachable`)
	if !want.MatchString(tape) {
		t.Errorf("incident, want %v:\n%s", want, tape)
	}

	c.run(lab.Director, "drover datapath upgrade")
	clock := regexp.MustCompile(`\d\d:\d\d:\d\d\.\d+`) // it is reckoned anew each time, to a few milliseconds
	if got := c.run(lab.Director, "drover incident"); clock.ReplaceAllString(got, "") != clock.ReplaceAllString(tape, "") {
		t.Errorf("after an upgrade (-before +after): %s", cmp.Diff(tape, got))
	}
	if got := c.run(lab.Director, "drover incident --since 1ms"); got != "Nothing was dropped or refused.\n" {
		t.Errorf("of the last millisecond: %s", got)
	}

	c.forget(f)
	if tape := c.run(lab.Director, "drover incident"); !strings.Contains(tape, "pass no_connection") {
		t.Errorf("a connection that was idle for too long is not on the tape:\n%s", tape)
	}
}

// wantDropped connects to the VIP until a drop counter rises, and fails if it gets an answer. On a busy machine an
// attempt can time out before its first packet is sent.
func (c *cluster) wantDropped(f lab.Family, counter string, timeout time.Duration) {
	c.t.Helper()

	before := c.counter("drop", counter)
	eventually(c.t, limit, func() string {
		ctx, cancel := context.WithTimeout(c.t.Context(), timeout)
		defer cancel()

		if conn, err := c.dial(ctx, "tcp", c.vip(f, httpPort)); err == nil {
			conn.Close()
			c.t.Fatalf("the VIP answers, want a drop for %s", counter)
		}

		if c.counter("drop", counter) == before {
			return "no packet was dropped for " + counter
		}

		return ""
	})
}

// forget lets a connection expire in the table, and checks that its next request is reset.
func (c *cluster) forget(f lab.Family) {
	c.t.Helper()

	c.ipvsadm("-e -g -w 1 -t " + c.vip(f, 80) + " -r " + c.rip("rs1", f, 80))
	s, err := c.open(c.t.Context(), f)
	must.NoError(c.t, err)
	defer s.conn.Close()

	c.ipvsadm("--set 1 0 0")
	if _, err := s.conn.Write([]byte("\n")); err != nil { // the new timeout applies from the next packet on
		c.t.Fatal(err)
	}

	eventually(c.t, limit, func() string {
		if listed := strings.Join(c.connections(), "\n"); strings.Contains(listed, "ESTABLISHED") {
			return listed
		}
		return ""
	})

	if err := s.post(10); !errors.Is(err, syscall.ECONNRESET) && !errors.Is(err, syscall.EPIPE) {
		c.t.Errorf("a connection that is not known any more: %v, want a reset", err)
	}
}
