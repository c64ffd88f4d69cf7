package system

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/datapath"
	"github.com/drover-lvs/drover/internal/director/machines"
	"github.com/drover-lvs/drover/internal/lab"
	"github.com/drover-lvs/drover/internal/net/control"
	"github.com/drover-lvs/drover/test/tier"
)

// A fleet is two directors, and two real servers with agents.
type fleet struct {
	*cluster
	file, folder string
	agents       map[string]*exec.Cmd
}

// fleetConfig has no checks and slow adverts, so a busy machine changes nothing by itself.
const fleetConfig = `
global_defs {
 @director1 router_id lvs1
 @director2 router_id lvs2
}
vrrp_instance VI_1 {
 interface eth0
 virtual_router_id 51
 @director1 priority 150
 @director2 priority 100
 virtual_ipaddress {
  192.0.2.100
 }
}
virtual_server 192.0.2.100 80 {
 lb_algo rr
 lb_kind DR
 protocol TCP
 real_server 192.0.2.11 80 {
 }
 real_server 192.0.2.12 80 {
 }
}
`

// fleetData has backups that work, a database that is not set up, and files that have nowhere to go.
const fleetData = `backup {
 repository %[1]s/backups
 folder %[1]s/other
}
mariadb {
 server db1 192.0.2.11
 server db2 192.0.2.12
 secret_file %[1]s/none
 socket %[1]s/none
}
files {
 server rs1 192.0.2.11
 server rs2 192.0.2.12
 authorized_keys %[1]s/none
 tree www {
  path %[1]s/other
  origin rs1
 }
}
`

func newFleet(t *testing.T) *fleet {
	c, file := directed(t, lab.Config{Mode: lab.DR, Directors: 2, OwnVRRP: true}, fleetConfig)
	f := &fleet{c, file, t.TempDir(), map[string]*exec.Cmd{}}
	check(t, "ports without a machines block", "", f.run("director1", "ss -Htln"))
	f.run("director1", "drover machines key "+f.folder)
	f.write(file, fleetConfig+fmt.Sprintf("drover {\n machines {\n key_file %s/director.key\n director %s\n director %s\n }\n}\n",
		f.folder, c.Topology.Addr("director1", lab.V4), c.Topology.Addr("director2", lab.V4)))
	f.run("director1", "drover reload")
	f.run("director2", "drover reload")

	return f
}

func (f *fleet) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f *fleet) write(file, text string) { f.must(os.WriteFile(file, []byte(text), 0o600)) }

func (f *fleet) startAgent(node, key, more string) {
	state := filepath.Join(f.folder, node)
	f.write(state+".conf", fmt.Sprintf("directors {\n name %s\n key_file %s/%s\n drain_timeout 75\n}\n%s",
		node, f.folder, key, more))
	cmd := f.Command(f.t.Context(), program, "agent", "-l", "-f", state+".conf", "--state", state)
	cmd.Stderr = f.t.Output()
	f.must(f.Start(node, cmd))
	f.agents[node] = cmd
	f.t.Cleanup(func() { _ = cmd.Wait() })
}

func (f *fleet) stopAgent(node string, with unix.Signal) {
	f.must(f.agents[node].Process.Signal(with))
	f.must(f.agents[node].Wait())
}

// prints waits until the output of a command matches.
func (f *fleet) prints(node, command, pattern string) {
	f.t.Helper()
	f.matches(pattern, func() string {
		out, err := f.try(node, command)
		return fmt.Sprint(out, err)
	})
}

func (f *fleet) matches(pattern string, text func() string) {
	f.t.Helper()

	eventually(f.t, limit, func() string {
		if got := text(); !regexp.MustCompile(pattern).MatchString(got) {
			wait(f.t, 200*time.Millisecond) // news comes once a second
			return fmt.Sprintf("expected %s in:\n%s", pattern, got)
		}
		return ""
	})
}

func (f *fleet) bothSay(pattern string) {
	f.t.Helper()
	f.prints("director1", "drover status", pattern)
	f.prints("director2", "drover status", pattern)
}

// get asks the API of director2.
func (f *fleet) get(path string, answer any) {
	var s datapath.Status
	f.must(json.Unmarshal([]byte(f.run("director2", "drover datapath status --json")), &s))
	client := control.NewClient(fmt.Sprintf("%s/director_%d.sock", runFolder, s.Namespace), os.ErrNotExist)
	f.must(client.Do(f.t.Context(), "GET", path, nil, answer))
}

func TestSlowMachines(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	f := newFleet(t)
	f.meet()
	f.answerARP()
	f.drainAtShutdown()
	f.keepLastServer()
	f.loseDirector()
}

func (f *fleet) meet() {
	f.run("rs2", "drover machines key "+f.folder+"/other")
	f.startAgent("rs1", "agent.key", fmt.Sprintf(fleetData, f.folder))
	f.startAgent("rs2", "other/agent.key", "")
	f.bothSay(`can't talk to 192.0.2.12 .*it has another key`)
	f.stopAgent("rs2", unix.SIGTERM)
	f.startAgent("rs2", "agent.key", "")
	f.bothSay(`(rs\d +\S+ +answers +\d+% +\d+% +[1-9].*B +[1-9].*B\s+){2}`)
	f.prints("director2", "drover machines", `lvs1 +\S+ +answers +VI_1 MASTER`)

	for path, pattern := range map[string]string{
		"/v1/machines": `"name":"rs2".*"memory_total_bytes":[1-9]`,
		"/v1/backups":  `"machine":"rs1".*"last_backup"`,
		"/v1/database": `"machine":"rs1".*"kind":"NEW"`,
		"/v1/files":    `"machine":"rs1".*"name":"www".*"state":"away"`,
		"/v1/verdict":  `"database_at_risk".*"files_behind"`,
	} {
		f.matches(pattern, func() string {
			var answer json.RawMessage
			f.get(path, &answer)
			return string(answer)
		})
	}
}

func (f *fleet) answerARP() {
	// The router must not fall into the trap: it knows director1 for good.
	mac := strings.Fields(f.run("director1", "ip -brief link show eth0"))[2]
	device := strings.Fields(f.run("router", "ip route get 192.0.2.100"))[2]
	f.run("router", "ip neighbour replace 192.0.2.100 nud permanent lladdr "+mac+" dev "+device)
	f.run("rs2", "sysctl -w net.ipv4.conf.all.arp_ignore=0 net.ipv4.conf.eth0.arp_ignore=0")
	f.bothSay(`^rs2 answers ARP for the VIP 192.0.2.100 .*"sysctl -w net.ipv4.conf.all.arp_ignore=1"`)
	f.run("rs2", "sysctl -w net.ipv4.conf.all.arp_ignore=1")
}

func (f *fleet) drainAtShutdown() {
	download := f.streamFrom(lab.V4, "rs2", 20000)
	f.must(f.agents["rs2"].Process.Signal(unix.SIGTERM))
	f.bothSay(`12\]:tcp:80 +draining`)
	check(f.t, "servers during the drain", []string{"rs1"}, serverNames(f.servers(lab.V4, 4)))
	f.prints("rs2", "drover agent status --json", `"connections": 1`)
	f.must(download.drain(limit))
	f.must(download.conn.Close())
	f.must(f.agents["rs2"].Wait())
	f.bothSay(`(?s)12\]:tcp:80 +draining.*rs2 +\S+ +silent .*% .*as of \d+\w ago`)

	f.run("director1", "drover server disable 192.0.2.12")
	f.startAgent("rs2", "agent.key", "")
	f.prints("director2", "drover status", `12\]:tcp:80 +up +1`)
	f.prints("director1", "drover logs", `The drain of 192.0.2.12 has ended`)
}

// keepLastServer begins with rs2 disabled on director1, which its agent's return has not undone.
func (f *fleet) keepLastServer() {
	f.prints("rs1", "drover agent drain", `lvs1 can't spare this server in tcp/192.0.2.100:80`)
	check(f.t, "servers after the last has asked", []string{"rs1"}, serverNames(f.servers(lab.V4, 4)))
	f.run("director1", "drover server enable 192.0.2.12")
	f.prints("rs1", "drover agent drain", `^This server is drained`)
	check(f.t, "servers once it can be spared", []string{"rs2"}, serverNames(f.servers(lab.V4, 4)))
	f.run("rs1", "drover agent drain --cancel")
	f.bothSay(`11\]:tcp:80 +up +1`)

	f.stopAgent("rs1", unix.SIGINT) // as at a restart by systemd
	check(f.t, "servers without an agent", []string{"rs1", "rs2"}, serverNames(f.servers(lab.V4, 4)))
}

func (f *fleet) loseDirector() {
	f.run(lab.Segment, "ip link set director2-eth0 type bridge_slave mcast_flood off")
	f.run(lab.Segment, "ip link set director1-eth0 type bridge_slave mcast_flood off")
	f.bothSay(`^Two directors are MASTER of VI_1 .*this host and lvs`)

	f.signal(f.process("director1"), unix.SIGKILL)
	f.prints("director2", "drover status", `^The router 192.0.2.254 sends no packet for 192.0.2.100 here`) // its entry is fixed
	f.run(lab.Gate, "ip neighbour flush to 192.0.2.100 nud permanent")
	f.prints("director2", "drover status", `(?s)^The director lvs1 is silent.*silent +VI_1 MASTER\s+as of \d+\w ago`)
	var views []machines.DirectorView
	f.get("/v1/directors", &views)
	if len(views) != 2 || !views[0].Self || views[1].Age < 3 || views[1].Snapshot.Router != "lvs1" || len(views[1].Snapshot.VirtualServers) != 1 {
		f.t.Errorf("expected ourselves, and the last snapshot of lvs1 with its age: %+v", views)
	}
}
