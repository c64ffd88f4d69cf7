//go:build fleet

// Package registries tests discover blocks with files and with bind9, in a director and in a proxy.
// Each test has a NAT lab, with all of them in the director's namespace.
package registries

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/lab/leftover"
	"github.com/drover-lvs/drover/internal/proxy"
	"github.com/drover-lvs/drover/test/must"
)

const (
	limit   = 2 * time.Minute // of every wait
	vip     = "192.0.2.100"
	network = "198.51.100." // rs1 to rs3 are 11 to 13, and serve on ports 80 and 8080
	checked = "real_server {\nTCP_CHECK {\nconnect_timeout 5\ndelay_loop 0.3\nretry 0\n}\n}"
)

func TestMain(m *testing.M) {
	if os.Getenv("DROVER") == "" {
		fmt.Fprintln(os.Stderr, "DROVER must name the built program: use make test-fleet")
		os.Exit(1)
	}
	os.Exit(leftover.Tests(m))
}

// A site is a lab with a director and a proxy.
type site struct {
	*lab.Lab
	t      *testing.T
	folder string
	proxy  *exec.Cmd
}

func newSite(t *testing.T) *site { return &site{t: t, folder: t.TempDir()} }

// write replaces a file in one step, and returns its path.
func (s *site) write(name, text string) string {
	s.t.Helper()
	path := filepath.Join(s.folder, name)
	must.NoError(s.t, os.WriteFile(path+".new", []byte(text), 0o600))
	must.NoError(s.t, os.Rename(path+".new", path))
	return path
}

// up starts the director with a virtual server for each of the bodies of discover blocks: web0 on
// port 80, web1 on 81, and so on. The proxy gets the pool "app" with the last body, and listens on
// port 8088.
func (s *site) up(bodies ...string) {
	var services, blocks string
	for i, body := range bodies[:len(bodies)-1] {
		services += fmt.Sprintf("virtual_server %s %d {\nlb_algo rr\nlb_kind NAT\nprotocol TCP\n}\n", vip, 80+i)
		blocks += fmt.Sprintf("discover web%d {\nservice %s %d\nnetwork %s0/24\n%s\n}\n", i, vip, 80+i, network, body)
	}

	blocks += fmt.Sprintf("pool app {\ndiscover {\nnetwork %s0/24\n%s\n}\n}\nsite * {\npool app\nlisten 127.0.0.1:8088\n}\n",
		network, bodies[len(bodies)-1])
	blocks += "metrics 127.0.0.1:9100\nproxy {\nmetrics 127.0.0.1:9101\n}\n"
	var err error
	s.Lab, err = lab.Up(s.t.Context(), lab.Config{
		Name: leftover.Prefix() + strings.ToLower(s.t.Name()[4:5]), Mode: lab.NAT, Family: lab.V4, Program: os.Getenv("DROVER"),
		Keepalived: s.write("keepalived.conf", services+"drover {\n"+blocks+"}\n"),
	})
	must.NoError(s.t, err)
	s.t.Cleanup(func() { must.NoError(s.t, s.Down()) })

	s.startProxy()
}

func (s *site) startProxy() {
	s.proxy = s.start("drover", "proxy", "-f", filepath.Join(s.folder, "keepalived.conf"), "--state", filepath.Join(s.folder, "proxy"))
}

// start runs a program in the director's namespace until the test ends.
func (s *site) start(args ...string) *exec.Cmd {
	s.t.Helper()

	var log strings.Builder
	cmd := s.Command(context.Background(), args[0], args[1:]...)
	cmd.Stdout = &log
	cmd.Stderr = &log
	must.NoError(s.t, s.Start(lab.Director, cmd))
	s.t.Cleanup(func() {
		stop(cmd)
		if s.t.Failed() {
			s.t.Logf("%s:\n%s", args, log.String()[max(0, log.Len()-2000):])
		}
	})

	return cmd
}

// stop does nothing if the program has been stopped before.
func stop(cmd *exec.Cmd) {
	_ = cmd.Process.Signal(syscall.SIGCONT)
	_ = cmd.Process.Signal(syscall.SIGTERM)
	_ = cmd.Wait()
}

// run returns the output of a command on the director, whatever its exit status.
func (s *site) run(args ...string) string {
	out, _ := s.Exec(s.t.Context(), lab.Director, args...)
	return string(out)
}

func (s *site) await(want string, read func() string) {
	s.t.Helper()

	for begin := time.Now(); ; time.Sleep(min(20*time.Millisecond+time.Since(begin)/10, time.Second)) {
		if got := read(); got == want {
			return
		} else if time.Since(begin) > limit {
			s.t.Fatalf("want %q, got %.2000q\n%.3000s", want, got, s.run("drover", "status"))
		}
	}
}

// awaitText waits until a command prints each of the texts.
func (s *site) awaitText(command string, texts ...string) {
	s.t.Helper()

	s.await("", func() string {
		out := s.run(strings.Fields(command)...)
		if i := slices.IndexFunc(texts, func(text string) bool { return !strings.Contains(out, text) }); i >= 0 {
			return "no " + texts[i] + " in " + out
		}
		return ""
	})
}

// table returns the servers that the data path has on a port of the VIP, as "11:80=WEIGHT 12:80=WEIGHT".
func (s *site) table(port int) string {
	var list []string
	for line := range strings.Lines(s.run("ipvsadm", "-Ln", "-t", fmt.Sprint(vip, ":", port))) {
		if fields := strings.Fields(line); len(fields) == 6 && fields[2] == "Masq" {
			list = append(list, strings.TrimPrefix(fields[1], network)+"="+fields[3])
		}
	}

	slices.Sort(list)
	return strings.Join(list, " ")
}

// pool returns the proxy's servers that are up, in the same form.
func (s *site) pool() string {
	var p proxy.Status
	if err := json.Unmarshal([]byte(s.run("drover", "proxy", "status", "--json")), &p); err != nil {
		return err.Error()
	}

	var list []string
	for _, server := range p.Pools[0].Servers {
		if server.Alive {
			list = append(list, fmt.Sprint(strings.TrimPrefix(server.Name, network), "=", server.Weight))
		}
	}

	slices.Sort(list)
	return strings.Join(list, " ")
}

// awaitBoth waits until port 80 of the VIP and the proxy's pool have these servers.
func (s *site) awaitBoth(want string) {
	s.t.Helper()
	s.await(want+" | "+want, func() string { return s.table(80) + " | " + s.pool() })
}

// found returns what the director's block with this number has found.
func (s *site) found(block int) (d status.Discovery) {
	var snapshot status.Snapshot
	if json.Unmarshal([]byte(s.run("drover", "status", "--json")), &snapshot) == nil && block < len(snapshot.Discoveries) {
		d = snapshot.Discoveries[block]
	}
	return d
}
