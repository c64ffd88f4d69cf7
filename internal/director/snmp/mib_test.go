package snmp

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/config"
	"github.com/drover-lvs/drover/internal/config/configtest"
	"github.com/drover-lvs/drover/internal/config/vrrpconf"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/lvs"
	"github.com/drover-lvs/drover/internal/net/agentx"
	"github.com/drover-lvs/drover/internal/net/checker"
	"github.com/drover-lvs/drover/internal/net/vrrp"
	"github.com/drover-lvs/drover/test/must"
)

var update = flag.Bool("update", false, "rewrite the files in testdata")

// load reads a file on which test/snmp compares Drover with keepalived, and more text after it.
func load(t *testing.T, name, more string) *config.Config {
	t.Helper()
	text := strings.NewReplacer("FOLDER/web", "/bin/sh", "FOLDER/notify", "/bin/sh").Replace(string(must.Get(os.ReadFile("../../../test/snmp/testdata/" + name))))
	c, _ := configtest.Load(t, text+more)
	return c
}

func describe(v agentx.Value) string {
	if v.Type == agentx.TypeString || v.Type == agentx.TypeIPAddress {
		return fmt.Sprintf("%d/%+q", v.Type, v.Bytes)
	}
	return fmt.Sprintf("%d/%d", v.Type, v.Number)
}

var short = strings.NewReplacer(keepalivedOID.String(), "K", rfc2787OID.String(), "V2", rfc6527OID.String(), "V3")

// walk returns a line for each variable, as "OID TYPE/VALUE".
func walk(mib agentx.MIB) (lines []string) {
	for v, ok := mib.Next(nil, false, nil); ok; v, ok = mib.Next(v.Name, false, nil) {
		lines = append(lines, short.Replace(v.Name.String())+" "+describe(v.Value))
	}
	return lines
}

// golden compares words with a file in testdata, which has them in long lines.
func golden(t *testing.T, name string, items []string) {
	t.Helper()

	var text strings.Builder
	width := 0
	for _, item := range items {
		if width > 0 && width+len(item) > 150 {
			text.WriteString("\n")
			width = 0
		}
		n, _ := text.WriteString(item + ";")
		width += n
	}

	text.WriteString("\n")
	if *update {
		must.NoError(t, os.WriteFile("testdata/"+name, []byte(text.String()), 0o644))
	}

	want := strings.Split(strings.TrimSuffix(strings.ReplaceAll(string(must.Get(os.ReadFile("testdata/"+name))), "\n", ""), ";"), ";")
	if diff := cmp.Diff(want, items); diff != "" {
		t.Errorf("%s (-want +got); -update rewrites it, and test/snmp checks that:\n%s", name, diff)
	}
}

// vrrpSources gives each counter a different value.
func vrrpSources() Sources {
	stats := vrrp.Stats{Received: 1000, BecameMaster: 2, ZeroReceived: 3, ZeroSent: 4, LastHeaderFault: vrrp.FaultVersion, Faults: map[vrrp.Fault]uint64{
		vrrp.FaultLength: 5, vrrp.FaultTTL: 6, vrrp.FaultVersion: 7, vrrp.FaultAuthType: 8, vrrp.FaultAuthMatch: 9, vrrp.FaultAuth: 10,
		vrrp.FaultInterval: 11, vrrp.FaultType: 12, vrrp.FaultChecksum: 13, vrrp.FaultAddressList: 14, vrrp.FaultVRID: 15, vrrp.FaultSource: 16,
	}}

	router := func(state vrrp.State, group, source string) *vrrp.Status {
		s := &vrrp.Status{State: state, Priority: 77, Stats: stats, Reason: vrrp.Preempted}
		s.SyncGroup = group
		s.Source = netip.MustParseAddr(source)
		return s
	}

	running := &config.RunningVRRP{
		Routers: map[string]*vrrp.Status{
			"front": router(vrrp.Master, "both", "192.0.2.1"), "back": router(vrrp.Master, "both", "198.51.100.1"),
			"six": router(vrrp.Failed, "", "fe80::1"), "slow": router(vrrp.Backup, "", "192.0.2.1"),
		},
		Scripts: map[string]config.RunningTracker{"web": {Known: true}, "new": {}, "fine": {Known: true, Healthy: true}},
		Files:   map[string]config.RunningTracker{"bonus": {Number: 4}, "maintenance": {}}, BFD: map[string]config.RunningTracker{"router": {Healthy: true}},
		Processes: map[string]config.RunningTracker{"nginx": {Healthy: true, Number: 3}},
	}

	running.Routers["slow"].LastAdvert.Addr = netip.MustParseAddr("192.0.2.2")
	running.Routers["slow"].Auth = vrrp.AuthPass
	host := &Host{Links: map[string]Link{"eth0": {10, []byte("mac-10")}, "eth1": {11, []byte("mac-11")}}, Addresses: map[netip.Addr]bool{netip.MustParseAddr("192.0.2.100"): true}}

	return Sources{Version: "1.2", VRRP: func() *config.RunningVRRP { return running }, Host: func() (*Host, error) { return host, nil }}
}

const moreVRRP = `
global_defs {
    lvs_sync_daemon eth1 inst front
}
vrrp_script new {
    script /bin/true
}
vrrp_script unused {
    script /bin/true
}
vrrp_track_process nginx {
    process nginx -c site
    param_match initial
    quorum 2
    delay 1.5
}
`

func mibOf(t *testing.T, c *config.Config, flags Flags, sources Sources) agentx.MIB {
	t.Helper()
	p := New(daemon.DirectorHost{}, flags, sources)
	p.Set(c)
	return p.mib(t.Context(), &p.settings)
}

func TestVRRPTables(t *testing.T) {
	c := load(t, "vrrp.conf", moreVRRP)
	synctest.Test(t, func(t *testing.T) {
		mib := mibOf(t, c, Flags{}, vrrpSources())
		time.Sleep(time.Minute)
		golden(t, "vrrp.txt", walk(mib))
	})

	blind := vrrpSources()
	blind.Host = func() (*Host, error) { return nil, errors.New("interrupted") }

	for _, line := range walk(mibOf(t, c, Flags{}, blind)) {
		for _, guess := range []string{"K.2.6.1.7.", "K.2.6.1.10.", "V2.1.3.", "V3.1.1."} {
			if strings.HasPrefix(line, guess) {
				t.Errorf("without the host's interfaces: %s", line)
			}
		}
	}
}

// serverSources has the first real server of each pool down. reads counts the reads of the counters.
func serverSources(c *config.Config, reads *int, failure *error) Sources {
	running := map[string]config.Running{}
	services := []lvs.ServiceState{}

	n := uint64(0)
	stats := func() lvs.Stats {
		n += 10
		return lvs.Stats{Conns: n, InPkts: n + 1, OutPkts: n + 2, InBytes: n + 3, OutBytes: n + 4, Rate: lvs.Rate{CPS: n + 5, InPPS: n + 6, OutPPS: n + 7, InBPS: n + 8, OutBPS: 1<<32 + 9}}
	}

	for i := range c.VirtualServers {
		v := &c.VirtualServers[i]
		r := config.Running{Quorum: i > 0}
		for j := range v.RealServers {
			r.Servers = append(r.Servers, config.RunningServer{Alive: j > 0, Weight: int32(3*j - 1), Checks: []checker.State{{Up: j > 0}}})
		}

		running[v.Name] = r

		for _, key := range v.Services {
			s := lvs.ServiceState{Service: lvs.Service{ServiceKey: key, Stats: stats()}}
			for _, d := range v.Destinations() {
				if d.Addr.Port() == 0 {
					d.Addr = netip.AddrPortFrom(d.Addr.Addr(), key.Addr.Port())
				}

				d.Stats = stats()
				d.ActiveConns = 1
				d.InactConns = 2
				d.PersistConns = 3
				s.Destinations = append(s.Destinations, d)
			}

			services = append(services, s)
		}
	}

	return Sources{
		Pools: func(context.Context) (*config.Config, map[string]config.Running, error) { return c, running, nil },
		Services: func() ([]lvs.ServiceState, error) {
			*reads++
			return services, *failure
		},
	}
}

const moreServers = `
global_defs {
    enable_snmp_checker
    snmp_vs_stats_update_interval 9
    snmp_rs_stats_update_interval 20
    lvs_sync_daemon eth1 id 5 maxlen 1000 port 9000 ttl 3 group 224.0.0.99
}
virtual_server_group ports {
    192.0.2.120 81
    192.0.2.120 82
}
virtual_server group ports {
    lvs_sched rr
    lvs_method NAT
    protocol TCP
    real_server 198.51.100.2 {
    }
}
`

func TestServerTables(t *testing.T) {
	c := load(t, "servers.conf", moreServers)
	synctest.Test(t, func(t *testing.T) {
		var reads int
		var failure error
		mib := mibOf(t, c, Flags{}, serverSources(c, &reads, &failure))
		golden(t, "servers.txt", walk(mib))

		counters := func() bool {
			text := strings.Join(walk(mib), "\n")
			return strings.Contains(text, "K.3.3.1.27.1 ") || strings.Contains(text, "K.3.4.1.15.1.1 ")
		}

		failure = errors.New("busy")
		time.Sleep(8 * time.Second)
		if !counters() || reads != 1 {
			t.Errorf("after 8 s: %d reads, counters %v", reads, counters())
		}

		time.Sleep(time.Second)
		if counters() || reads != 2 {
			t.Errorf("after an error: %d reads, counters %v", reads, counters())
		}
	})
}

func TestTraps(t *testing.T) {
	var lines []string
	add := func(c *config.Config, s config.SNMP, events ...pending) {
		p := New(daemon.DirectorHost{}, Flags{}, vrrpSources())
		maker := trapMaker{c, &s, func() *routers { return p.readRouters(c) }}
		for i := range events {
			for _, trap := range maker.traps(&events[i]) {
				line := fmt.Sprint(i, " ", trap.OID)
				for _, v := range trap.Variables {
					if v.Type != 0 {
						line += fmt.Sprint(" ", v.Name, " ", describe(v.Value))
					}
				}

				lines = append(lines, short.Replace(line))
			}
		}
	}

	routers := load(t, "vrrp.conf", "")
	servers := load(t, "servers.conf", "")

	instance := func(i int, state string) pending {
		in := &routers.VRRP.Instances[i]
		return pending{Event: status.Event{Kind: status.KindVRRP, State: state, Instance: in.Name, Origin: status.Origin{Instance: in}}}
	}

	fault := func(name string, f vrrp.Fault) pending {
		return pending{Event: status.Event{Instance: name}, fault: f, sender: netip.MustParseAddr("192.0.2.2")}
	}
	server := func(i int, kind status.Kind, state string, stopping bool) pending {
		v := &servers.VirtualServers[i]
		return pending{Event: status.Event{Kind: kind, State: state, Origin: status.Origin{Virtual: v, Real: &v.RealServers[0], Alive: 1}}, stopping: stopping}
	}

	for _, s := range []config.SNMP{{VRRP: true}, {RFCv2: true}, {RFCv3: true}, {Checker: true}} {
		lines = append(lines, fmt.Sprint(s.VRRP, s.RFCv2, s.RFCv3, s.Checker))
		add(routers, s, instance(0, "MASTER"), instance(2, "MASTER"), instance(3, "STOP"), pending{Event: status.Event{Kind: status.KindVRRP, State: "STOP"}},
			pending{Event: status.Event{Kind: status.KindVRRPGroup, State: "FAULT", Instance: "both"}},
			fault("slow", vrrp.FaultAuth), fault("six", vrrp.FaultAuth), fault("six", vrrp.FaultTTL), fault("gone", vrrp.FaultTTL), fault("slow", vrrp.FaultType))
		add(servers, s, server(0, status.KindServer, "DOWN", false), server(1, status.KindVirtual, "UP", false), server(2, status.KindServer, "UP", false),
			server(3, status.KindVirtual, "DOWN", true))
	}

	golden(t, "traps.txt", lines)
}

func TestOwnerStartsAsMaster(t *testing.T) {
	if got := initialState(&vrrpconf.Instance{Priority: 255}); got != agentx.Integer(vrrp.Master) {
		t.Errorf("got %v", got)
	}
}
