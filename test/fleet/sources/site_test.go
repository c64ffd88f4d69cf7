//go:build fleet

package sources

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/test/fleet/harness"
	"github.com/drover-lvs/drover/test/must"
)

const (
	vip     = "192.0.2.100"
	servers = "198.51.100." // rs1 to rs3 are 11 to 13, and serve on ports 80 and 8080
	checked = "TCP_CHECK {\n connect_timeout 5\n delay_loop 0.5\n }"
	// anyPort is for servers whose ports nothing listens on. Those at one address share the check.
	anyPort = "TCP_CHECK {\n connect_port 80\n connect_timeout 20\n delay_loop 3\n }"
)

// A block is a discover block with a virtual server of its own.
type block struct{ name, source, check string }

// A site is a lab whose director follows some blocks.
type site struct {
	*lab.Lab
	t      *testing.T
	folder string
	blocks []block
}

func newSite(t *testing.T, folder string, blocks ...block) *site {
	t.Helper()

	s := &site{t: t, folder: folder, blocks: blocks}
	var services, discover strings.Builder
	for _, b := range blocks {
		service := strings.Replace(s.service(b.name), ":", " ", 1)
		fmt.Fprintf(&services, "virtual_server %s {\n lb_algo rr\n lb_kind NAT\n protocol TCP\n}\n", service)
		fmt.Fprintf(&discover, "discover %s {\n service %s\n network %s0/24 192.0.2.0/24\n max 1000\n %s\n real_server {\n %s\n }\n}\n",
			b.name, service, servers, b.source, b.check)
	}

	var err error
	s.Lab, err = lab.Up(t.Context(), lab.Config{
		Name: leftover.Prefix() + strings.ToLower(t.Name()[4:5]), Mode: lab.NAT, Family: lab.V4, Program: harness.Program,
		Keepalived: write(t, folder, "keepalived.conf", services.String()+"drover {\n"+discover.String()+"}\n"),
	})
	must.NoError(t, err)
	t.Cleanup(func() { must.NoError(t, s.Down()) })

	s.run("rs2", "ip", "route", "add", "local", servers+"128/25", "dev", "lo")
	return s
}

// service returns the address of a block's virtual server.
func (s *site) service(name string) string {
	return fmt.Sprintf("%s:%d", vip, 81+slices.IndexFunc(s.blocks, func(b block) bool { return b.name == name }))
}

func (s *site) run(node string, args ...string) string {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(s.t.Context(), limit)
	defer cancel()
	out, err := s.Exec(ctx, node, args...)
	must.NoError(s.t, err)
	return string(out)
}

// step names what the test does next. The steps of a test depend on each other.
func (s *site) step(name string) {
	s.t.Helper()
	s.t.Log(time.Now().Format("04:05"), name)
}

func (s *site) poll(want string, read func() string, fits func(got string) bool) {
	s.t.Helper()

	for begin := time.Now(); ; time.Sleep(min(20*time.Millisecond+time.Since(begin)/10, time.Second)) {
		if got := read(); fits(got) {
			return
		} else if time.Since(begin) > limit {
			s.t.Fatalf("want %q, got %.2000q", want, got)
		}
	}
}

// await polls until read returns a text that contains want.
func (s *site) await(want string, read func() string) {
	s.t.Helper()
	s.poll(want, read, func(got string) bool { return strings.Contains(got, want) })
}

// pool returns the servers that the data path has for a block, as "11:80=WEIGHT 12:80=WEIGHT".
func (s *site) pool(name string) string {
	var list []string
	for line := range strings.Lines(s.run(lab.Director, "ipvsadm", "-Ln", "-t", s.service(name))) {
		if fields := strings.Fields(line); len(fields) == 6 && fields[2] == "Masq" {
			list = append(list, strings.TrimPrefix(fields[1], servers)+"="+fields[3])
		}
	}

	slices.Sort(list)
	return strings.Join(list, " ")
}

func (s *site) awaitPool(name, want string) {
	s.t.Helper()
	s.poll(want, func() string { return s.pool(name) }, func(got string) bool { return got == want })
}

// report returns what the director's status says about a block: its error or "no error", how many
// servers are listed, and those that are skipped, refused or held.
func (s *site) report(name string) string {
	out, _ := s.Exec(s.t.Context(), lab.Director, "drover", "status", "--json") // the exit status is the verdict
	var snapshot struct{ Discover []status.Discovery }
	must.NoError(s.t, json.Unmarshal(out, &snapshot))

	for _, d := range snapshot.Discover {
		if d.Name != name {
			continue
		}

		lines := append([]string{"no error", fmt.Sprint("listed ", len(d.Servers), ".")}, d.Skipped...)
		if d.Error != "" {
			lines[0] = d.Error
		}

		for _, server := range d.Servers {
			if server.Refused != "" {
				lines = append(lines, fmt.Sprintf("refused %s: %s", server.Address, server.Refused))
			} else if !server.Held.IsZero() {
				lines = append(lines, fmt.Sprint("held ", server.Address))
			}
		}

		return strings.Join(lines, "\n")
	}

	return "no such block"
}

func (s *site) awaitReport(name, want string) {
	s.t.Helper()
	s.await(want, func() string { return s.report(name) })
}

// keeps waits for a report of trouble, and checks that the pool has not changed by then.
func (s *site) keeps(name, report, pool string) {
	s.t.Helper()
	s.awaitReport(name, report)
	if got := s.pool(name); got != pool {
		s.t.Fatalf("with %q the pool is %q, not %q", report, got, pool)
	}
}

// The block "many" has the server 11:80 and a crowd. A pool takes only the first 1,000.
const crowd = 5000

// member returns the address and port of a server of the crowd. rs2 has all their addresses.
func member(i int) (string, int) { return fmt.Sprint(servers, 128+i%125), 10000 + i/125 }

// quickAmongMany drains the server 11:80 of the block "many" and brings it back, until one change has been in force
// within three seconds.
func (s *site) quickAmongMany(setWeight func(weight int)) {
	s.t.Helper()

	s.awaitReport("many", fmt.Sprint("listed ", crowd+1, "."))
	s.await("1000", func() string { return fmt.Sprint(len(strings.Fields(s.pool("many")))) })

	const most = 3 * time.Second
	var times []time.Duration
	for i := range 30 {
		begin := time.Now()
		setWeight(i % 2)
		s.await(fmt.Sprint(" 11:80=", i%2), func() string { return " " + s.pool("many") })
		times = append(times, time.Since(begin).Round(time.Millisecond))
		if i >= 2 && slices.Min(times) < most {
			s.t.Logf("a change among %d servers is in force after %v", crowd, times)
			return
		}
	}

	s.t.Errorf("no change among %d servers was in force within %v: %v", crowd, most, times)
}

func (s *site) signalDirector(signal syscall.Signal) {
	s.t.Helper()
	for _, p := range s.Status().Processes {
		if p.Node == lab.Director && p.Alive {
			must.NoError(s.t, syscall.Kill(p.PID, signal))
		}
	}
}
