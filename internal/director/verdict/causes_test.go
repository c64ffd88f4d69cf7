package verdict

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/daemon/status"
)

// powerOff cuts the power of rs1.
func (s site) powerOff() {
	rs := s.down(0)
	rs.Reason = "HTTP_GET: no answer in 1s"
	rs.Checks = []status.CheckStatus{{}}
	s.Machines[0].Contact = status.Contact{State: status.Silent, LastSeen: lately, Error: "port 8850: no answer in 5s"}
}

// losePrimary adds a writer pool in which rs1 is down, and what rs2 reports about it. drover.conf calls rs1 db1.
func (s site) losePrimary(reason string) {
	db1 := status.ServerStatus{Address: netip.MustParseAddrPort("192.0.2.11:3306"), Reason: reason, Checks: []status.CheckStatus{{}}}
	s.VirtualServers = append(s.VirtualServers, status.VirtualStatus{Name: "db", Role: "writer", Servers: []status.ServerStatus{db1}})

	s.fault(1, status.DatabaseStopped, status.Values{
		"server": "db1", "address": "192.0.2.11", "kind": "NO_PRIMARY", "reason": "db1 was the primary",
		"advice": "unless it is about to return, run: drover mariadb failover",
	})

	s.fault(1, status.DatabaseAtRisk, status.Values{"server": "db1", "address": "192.0.2.11", "kind": "DOWN"})
}

func TestOneCauseIsOneFinding(t *testing.T) {
	for _, row := range []struct {
		name     string
		change   func(site)
		codes    string // effects are in brackets
		sentence string
	}{
		{
			"a web server", site.powerOff, "machine_off [server_down] [agent_silent]",
			"rs1 does not answer (since 02:59:00): it may be off or cut off, and neither its agent nor its services answer; check its power and its network.",
		},
		{
			"the primary", func(s site) {
				s.powerOff()
				s.losePrimary("MYSQL_CHECK: no route to host")
				s.fault(1, status.FilesBehind, status.Values{"server": "rs2", "tree": "code", "reason": "can't reach the origin db1: timeout"})
				s.fault(1, status.FilesBehind, status.Values{"server": "rs2", "tree": "media", "reason": "dial tcp 192.0.2.111:22: timeout"})
			},
			"primary_off [database_stopped] [service_down] files_behind [server_down] [database_at_risk] [agent_silent] [files_behind]",
			`rs1 is off (since 02:59:00): it was the primary, so the database takes no writes; start it, or run "drover mariadb failover" on rs2.`,
		},
		{
			"a primary that no replica may replace", func(s site) {
				s.powerOff()
				s.losePrimary("MYSQL_CHECK: no route to host")
				s.Machines[1].Faults[0].Values["waits"] = "the cluster is paused"
			},
			"failover_waits [database_stopped] [service_down] [server_down] [database_at_risk] [agent_silent]",
			`rs1 is off, and no replica takes over (since 02:59:00): the cluster is paused; start it, or run "drover mariadb failover" on rs2.`,
		},
		{
			"the last server", func(s site) {
				s.web.Servers = s.web.Servers[:1]
				s.web.Sum = 1
				s.powerOff()
			}, "machine_off [service_down] [agent_silent]",
			"rs1 does not answer (since 02:59:00): it may be off or cut off, and web has no real server left; check its power and its network.",
		},
		{"the quorum", func(s site) { s.web.Needed = 2; s.powerOff() }, "machine_off [server_down] [quorum_lost] [agent_silent]", ""},
		{"it is a director too", func(s site) {
			s.powerOff()
			s.peer.State = status.Silent
			s.peer.Address = s.Machines[0].Addresses[0]
			s.Sync = &status.SyncStatus{Counters: map[string]uint64{}}
		}, "machine_off [server_down] [director_silent] [sync_alone] [agent_silent]", ""},
		{"its kernel refuses", func(s site) { s.powerOff(); s.web.Servers[0].Reason = "connection refused" }, "server_down agent_silent", ""},
		{"one service works", func(s site) {
			s.powerOff()
			works := status.ServerStatus{Address: s.web.Servers[0].Address, Alive: true, Checks: []status.CheckStatus{{}}}
			s.VirtualServers = append(s.VirtualServers, status.VirtualStatus{Quorum: true, Servers: []status.ServerStatus{works}})
		}, "server_down agent_silent", ""},
		{"a firewall and no agent", func(s site) { s.powerOff(); s.Machines[0].State = status.Unheard }, "server_down agent_missing", ""},
		{
			"only MariaDB is stopped", func(s site) { s.losePrimary("connection refused") }, "database_stopped [service_down] [database_at_risk]",
			`The database takes no writes (since 02:59:00): db1 was the primary; unless it is about to return, run "drover mariadb failover" on rs2.`,
		},
		{"a folder that is not writable", func(s site) {
			s.fault(0, status.Unwritable, status.Values{"path": "/tmp"})
			s.Machines[0].LeavingSince = lately
		}, "unwritable [server_needed]", ""},
		{"such a folder, and another server's drain", func(s site) {
			s.fault(0, status.Unwritable, status.Values{"path": "/tmp"})
			for i := range s.Machines {
				s.Machines[i].LeavingSince = lately
				s.web.Servers[i].Leaving = true
			}
		}, "unwritable server_leaving [server_leaving]", ""},
		{"a director", func(s site) {
			s.peer.State = status.Silent
			s.Sync = &status.SyncStatus{Counters: map[string]uint64{}}
		}, "director_silent [sync_alone]", ""},
		{
			"paused deletions", func(s site) {
				s.fault(0, status.FilesPaused, status.Values{"tree": "www", "reason": "4 of 9 files were deleted on rs1. The other servers still have 4 of them. To delete"})
			}, "files_paused",
			`rs1 holds back deletions in www (since 02:59:00): 4 of 9 files were deleted there; on rs1, run "drover files heal www" to bring ` +
				`them back, or "drover files confirm www" to delete them everywhere.`,
		},
		{
			"a service is missing", func(s site) {
				s.peer.Differences = []status.Difference{{Service: "mark/1", Setting: status.SettingService, Here: "mark/1"}}
				s.Router = "lvs1"
			}, "service_missing",
			`lvs2 lacks the service mark/1: only lvs1 has it, so it works only while lvs1 is MASTER; make the files the same, and run "drover reload" on lvs2.`,
		},
		{"the peer has just reloaded", func(s site) {
			s.peer.Differences = []status.Difference{{}}
			s.peer.Configured = now
		}, "", ""},
	} {
		t.Run(row.name, func(t *testing.T) {
			s := newSite()
			row.change(s)

			v := Of(s.Snapshot)
			var codes []string
			for _, p := range v.Problems {
				if p.Cause == v.Problems[0].What {
					p.Code = "[" + p.Code + "]"
				}
				codes = append(codes, string(p.Code))
			}

			if diff := cmp.Diff(row.codes, strings.Join(codes, " ")); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
			if row.sentence != "" && v.Sentence != row.sentence {
				t.Errorf("got %q, want %q", v.Sentence, row.sentence)
			}
		})
	}
}
