package verdict

import (
	"fmt"
	"net/netip"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/daemon/problem"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/net/vrrp"
)

var (
	now    = time.Date(2026, 3, 1, 3, 0, 0, 0, time.UTC)
	lately = now.Add(-time.Minute)
)

// A site is a healthy MASTER with a BACKUP and two real servers, ready to be broken.
type site struct {
	*status.Snapshot
	web  *status.VirtualStatus
	peer *status.Peer
}

func newSite() site {
	start := now.Add(-time.Hour)
	vips := []netip.Addr{netip.MustParseAddr("192.0.2.100")}
	answers := status.Contact{State: status.Answers, LastSeen: now}
	s := &status.Snapshot{
		At: now, Started: start, VirtualServers: []status.VirtualStatus{{Name: "web", Quorum: true, Sum: 2, Needed: 1}},
		VRRP:  []status.RouterStatus{{Name: "VI_1", State: "MASTER", Since: start, Addresses: vips}},
		Peers: []status.Peer{{Name: "lvs2", Contact: answers, VRRP: []status.PeerRouter{{State: "BACKUP", Since: lately, Addresses: vips}}}},
	}

	web := &s.VirtualServers[0]
	for _, n := range []string{"1", "2"} {
		a := netip.MustParseAddrPort("192.0.2.1" + n + ":80")
		web.Servers = append(web.Servers, status.ServerStatus{Address: a, Alive: true, Weight: 1})
		s.Machines = append(s.Machines, status.Machine{Name: "rs" + n, Addresses: []netip.Addr{a.Addr()}, Contact: answers})
	}

	return site{s, web, &s.Peers[0]}
}

func (s site) out(i int) *status.ServerStatus {
	s.web.Sum--
	s.web.Quorum = s.web.Sum >= s.web.Needed
	return &s.web.Servers[i]
}

func (s site) down(i int) *status.ServerStatus {
	rs := s.out(i)
	rs.Alive = false
	rs.Since = lately.Add(time.Duration(i) * time.Second)
	rs.Reason = "refused"
	return rs
}

func (s site) snmp(session status.SNMP) {
	s.Parts = []status.PartStatus{{Name: "snmp", State: "running", Status: session}}
}

func (s site) checked(lastFull, last time.Time) {
	s.web.Servers[0].Checks = []status.CheckStatus{{Up: true, At: last, LastFull: lastFull}}
}

func (s site) ran(i int, ended time.Time, exit int) {
	s.Machines[i].Jobs = []status.JobRun{{Name: "tidy", Ended: ended, Status: exit}}
}

func (s site) hungUntil(ago time.Duration, clients status.Clients) {
	s.Clients = clients
	s.web.Servers[0].Checks = []status.CheckStatus{{Up: true, Hung: true, Since: now.Add(-ago)}}
}

func (s site) fault(i int, code status.Code, values status.Values) {
	s.Machines[i].Faults = append(s.Machines[i].Faults, status.Fault{Code: code, Values: values, Since: lately})
}

var (
	arp      = status.Values{"vip": "192.0.2.100", "command": "sysctl -w net.ipv4.conf.all.arp_ignore=1", "machine": "somebody else"}
	lagging  = status.Values{"server": "db2", "kind": "LAGGING", "reason": "db2 lags", "advice": "look"}
	disabled = &status.Override{Disabled: true, By: "ann", At: lately}
)

var cases = []struct {
	name     string
	change   func(site)
	codes    string
	sentence string // if it is of interest
}{
	{"healthy", func(site) {}, "ok", "All is well: the virtual server is up."},
	{"a replica stands by", func(s site) { s.down(1).Standby = true }, "ok", ""},
	{"only replicas", func(s site) { s.down(0).Standby, s.down(1).Standby = true, true }, "critical no_writer", ""},
	{
		"one server down in two pools", func(s site) { s.down(0); s.VirtualServers = append(s.VirtualServers, *s.web) }, "warning server_down",
		`rs1 at 192.0.2.11:80 is down (since 02:59:00): refused; run "drover checks --why 192.0.2.11" on this director.`,
	},
	{
		"all down", func(s site) { s.down(0); s.down(1); s.Machines = nil }, "critical service_down server_down",
		`web has no real server left (since 02:59:01): 192.0.2.12:80 is down (refused); run "drover checks --why 192.0.2.12" on this director.`,
	},
	{"a full database", func(s site) { s.checked(lately.Add(time.Second), now) }, "warning server_full", ""},
	{"a full database that is seldom checked", func(s site) { s.checked(lately, lately) }, "warning server_full", ""},
	{"a database that was full", func(s site) { s.checked(lately, now) }, "ok", ""},
	{"a database that was never checked", func(s site) { s.checked(time.Time{}, time.Time{}) }, "ok", ""},
	{"just back from a hang", func(s site) { s.hungUntil(14*time.Second, status.ClientsSeen) }, "warning server_unsteady", ""},
	{"long back from a hang", func(s site) { s.hungUntil(15*time.Second, status.ClientsSeen) }, "ok", ""},
	{"back from a hang without clients", func(s site) { s.hungUntil(time.Second, "") }, "ok", ""},
	{"LRO", func(s site) { s.Hooks.LRO = []string{"eth0"} }, "warning lro_on", ""},
	{"reorder_hdr off", func(s site) { s.Hooks.KeepTags = []string{"eth0.10"} }, "warning vlan_keeps_tags", ""},
	{"vlan_xdp added by a reload", func(s site) { s.Hooks.VLANXDPIsOff = true }, "notice vlan_xdp_off", ""},
	{"ha_suspend", func(s site) { s.down(0); s.down(1); s.web.Suspended = true }, "ok", ""},
	{"no quorum", func(s site) { s.web.Needed = 2; s.down(0) }, "warning server_down quorum_lost", ""},
	{"the hysteresis keeps the quorum away", func(s site) {
		s.web.Needed = 2
		s.web.Hysteresis = 1
		s.web.Quorum = false
	}, "warning quorum_lost", "web has lost its quorum: the weights add up to 2, and the quorum is 2, plus a hysteresis of 1; bring a server back."},
	{"sorry", func(s site) {
		s.web.Needed = 2
		s.web.Sorry = &status.SorryStatus{}
		s.down(0)
	}, "critical sorry_serves", ""},
	{"maintenance", func(s site) { s.down(0).Override = disabled }, "notice server_disabled", "All is well: the virtual server is up."},
	{"all disabled", func(s site) { s.out(0).Override, s.out(1).Override = disabled, disabled }, "critical service_empty server_disabled server_disabled", ""},
	{"both want to leave", func(s site) {
		s.Machines[0].LeavingSince = lately
		s.Machines[1].LeavingSince = lately
		s.out(0).Leaving = true
	}, "warning server_needed server_leaving", ""},
	{"the primary keeps its roles", func(s site) {
		s.Machines[1].LeavingSince = lately
		s.Machines[1].KeepsRoles = true
		s.out(0).Standby = true
	}, "ok", ""},
	{"the last web server keeps its roles", func(s site) {
		s.Machines[1].LeavingSince = lately
		s.Machines[1].KeepsRoles = true
	}, "warning server_needed", ""},
	{"two masters that hear nothing", func(s site) { s.peer.VRRP[0].State = "MASTER" }, "critical two_masters", ""},
	{"a takeover a moment ago", func(s site) {
		s.peer.VRRP[0].State = "MASTER"
		s.VRRP[0].Since = now
	}, "ok", ""},
	{"the old master is dead", func(s site) {
		s.peer.VRRP[0].State = "MASTER"
		s.peer.State = status.Silent
	}, "warning director_silent", ""},
	{"both in FAULT", func(s site) {
		s.peer.VRRP[0].State = "FAULT"
		s.VRRP[0].State = "FAULT"
	}, "critical no_master vrrp_fault", ""},
	{"every alarm", func(s site) {
		for _, p := range vrrp.Problems {
			s.VRRP[0].Alarms = append(s.VRRP[0].Alarms, status.AlarmStatus{Problem: p})
		}
	}, "critical no_master two_masters vip_misplaced other_addresses", ""},
	{"the director itself", func(s site) {
		s.Unsynced = true
		s.Holding = true
		s.StateFileError = "full"
		s.Reload.Error = "line 3"
		s.DataPathError = "gone"
		s.BFD = []status.NeighbourStatus{{}}
		s.Parts = []status.PartStatus{{State: "stuck"}}
		s.VRRP[0].Handover = &status.StandStatus{}
	}, "critical datapath_frozen mass_failure bfd_down part_failed reload_refused state_unsaved vrrp_stands_back sync_off", ""},
	{"snmpd restarts", func(s site) { s.snmp(status.SNMP{Error: "refused", Failing: now.Add(-time.Second)}) }, "ok", ""},
	{"no snmpd", func(s site) { s.snmp(status.SNMP{Error: "refused", Failing: lately}) }, "warning snmpd_unreachable", ""},
	{"snmpd refuses", func(s site) { s.snmp(status.SNMP{Connected: true, Error: "taken", Failing: lately}) }, "warning snmpd_refuses", ""},
	{"no data path", func(s site) { s.Hooks.Error = "the data path is not loaded" }, "critical not_forwarding", ""},
	{"no default route", func(s site) { s.Hooks.NoDefaultRoute = []string{"IPv4"} }, "warning no_default_route", ""},
	{
		"missing interfaces", func(s site) { s.Hooks = status.Hooks{Deleted: 2, Missing: []string{"a", "b"}} },
		"warning interface_deleted interface_deleted", "",
	},
	{"hooks", func(s site) { s.Hooks = status.Hooks{Lost: []string{"eth0"}, Deleted: 1} }, "critical hook_lost interface_deleted", ""},
	{"a route fails", func(s site) { s.SetupErrors = []status.SetupError{{Instance: "VI_1", Error: "add route"}} }, "critical setup_failed", ""},
	{"a route has just failed", func(s site) { s.SetupErrors = []status.SetupError{{Since: s.At}} }, "ok", ""},
	{"sync alone", func(s site) { s.Sync = &status.SyncStatus{Counters: map[string]uint64{}} }, "warning sync_alone", ""},
	{"sync stranded", func(s site) { s.Sync = &status.SyncStatus{Stranded: 1} }, "warning sync_stranded", ""},
	{"sync behind", func(s site) { s.Sync = &status.SyncStatus{Peers: []status.SyncPeer{{Synced: true}}} }, "warning sync_behind", ""},
	{
		"ARP", func(s site) { s.down(0); s.fault(1, status.AnswersARP, arp) }, "critical answers_arp server_down",
		`rs2 answers ARP for the VIP 192.0.2.100 (since 02:59:00): clients can bypass the director; run "sysctl -w net.ipv4.conf.all.arp_ignore=1" on rs2.`,
	},
	{
		"a job has failed", func(s site) { s.ran(0, lately, 0); s.ran(1, now, 3) }, "warning job_failed",
		`The job tidy has failed (since 03:00:00): its last run, on rs2, ended with status 3; run "journalctl -t drover-cron" on rs2.`,
	},
	{"it has succeeded elsewhere since", func(s site) { s.ran(0, now, 0); s.ran(1, lately, 3) }, "ok", ""},
	{"that server is yet to be polled", func(s site) {
		s.ran(1, lately, 3)
		s.Started = now
		s.Machines[0].Contact = status.Contact{}
	}, "ok", ""},
	{"old faults", func(s site) { s.fault(1, status.AnswersARP, arp); s.Machines[1].State = status.Silent }, "warning agent_silent", ""},
	{"no contact", func(s site) {
		s.Machines[0].State = status.Unheard
		s.Machines[1].State = status.Refused
	}, "warning machine_refused agent_missing", ""},
	{"codes that are not an agent's", func(s site) { s.fault(0, problem.TwoMasters, nil); s.fault(0, "later", nil) }, "ok", ""},
	{"two agents see one fault", func(s site) {
		s.fault(0, status.DatabaseAtRisk, lagging)
		s.fault(1, status.DatabaseAtRisk, lagging)
	}, "warning database_at_risk", ""},
	{"both directors see one fault", func(s site) { s.down(0); s.peer.Problems = Of(s.Snapshot).Problems }, "warning server_down", ""},
	{"our own problem comes back", func(s site) { s.peer.Problems = []status.Problem{{Code: problem.MassFailure, Director: "lvs1"}} }, "ok", ""},
	{"the BACKUP's problem, with odd text", func(s site) {
		s.peer.Problems = []status.Problem{{Code: problem.DataPathFrozen, Values: status.Values{"reason": "a\n\x1b[2J$reason"}}}
	}, "warning datapath_frozen", `On lvs2: The data path can't be changed: a [2J$reason; run "drover datapath status" on lvs2.`},
}

func TestOf(t *testing.T) {
	for _, row := range cases {
		t.Run(row.name, func(t *testing.T) {
			s := newSite()
			row.change(s)

			v := Of(s.Snapshot)
			codes := []string{string(v.Level)}
			for _, p := range v.Problems {
				codes = append(codes, string(p.Code))
				k, _ := problem.Lookup(p.Code)
				os.Expand(k.English.What+" "+k.English.Why+" "+k.English.Advice, func(name string) string {
					if _, has := p.Values[name]; !has {
						t.Errorf("%s lacks the value %s", p.Code, name)
					}
					return ""
				})
			}

			if got := strings.Join(codes, " "); got != row.codes {
				t.Errorf("got %q, want %q", got, row.codes)
			}
			if row.sentence != "" && v.Sentence != row.sentence {
				t.Errorf("got %q, want %q", v.Sentence, row.sentence)
			}
		})
	}
}

func TestWorstSurvivesTheLimit(t *testing.T) {
	s := newSite()
	for i := range 150 {
		s.LeftOut = append(s.LeftOut, status.LeftOut{Where: fmt.Sprint(i)})
	}

	s.fault(1, status.AnswersARP, arp)
	v := Of(s.Snapshot)
	if len(v.Problems) != 100 || v.More != 51 || v.Problems[0].Code != status.AnswersARP {
		t.Errorf("%d problems and %d more: %s", len(v.Problems), v.More, v.Sentence)
	}
}
