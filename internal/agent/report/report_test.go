package report

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/filesync"
	"github.com/drover-lvs/drover/internal/agent/filesync/replica"
	"github.com/drover-lvs/drover/internal/agent/mariadb"
	"github.com/drover-lvs/drover/internal/agent/realserver"
	"github.com/drover-lvs/drover/internal/agent/wire"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/daemon/status"
	"github.com/drover-lvs/drover/internal/director/verdict"
)

func TestDrainWaits(t *testing.T) {
	for _, row := range []struct {
		name    string
		second  *wire.DrainProgress // the first director is done
		timeout time.Duration
		want    string
	}{
		{"both are done", &wire.DrainProgress{}, time.Minute, "0s <nil>"},
		{"a connection stays", &wire.DrainProgress{Connections: 1}, 5 * time.Second, "5s b still has open connections to this server: 1"},
		{"the last server", &wire.DrainProgress{Kept: []string{"web"}}, time.Minute, "0s b can't spare this server in web"},
		{"an earlier drain's answer", &wire.DrainProgress{ID: "old"}, 5 * time.Second, "5s b has not confirmed the drain"},
		{"a director has died", nil, time.Minute, "15.1s <nil>"},
	} {
		synctest.Test(t, func(t *testing.T) {
			var d drain
			d.begin(row.timeout)
			if row.second != nil {
				row.second.ID += d.current()
			}

			first := func() { d.receive(route{from: "a"}, wire.Question{Drain: &wire.DrainProgress{ID: d.current()}}) }
			first()
			defer time.AfterFunc(10*time.Second, first).Stop()

			d.receive(route{from: "b"}, wire.Question{Drain: row.second})
			begin := time.Now()
			d.wait(t.Context())
			d.begin(row.timeout) // SIGTERM after drover agent drain

			err := d.wait(t.Context()).Err()
			if got := fmt.Sprint(time.Since(begin), err); got != row.want {
				t.Errorf("%s: got %q, want %q", row.name, got, row.want)
			}
		})
	}
}

// TestFaults follows the status of each part into the verdict.
func TestFaults(t *testing.T) {
	now := time.Now()
	tree := func(s replica.Status, to ...filesync.ServerStatus) wire.FilesStatus {
		return wire.FilesStatus{Trees: []filesync.TreeStatus{{Name: "www", ReplicaStatus: s, Servers: to}}}
	}

	database := func(w mariadb.Writes, text string) wire.DatabaseStatus {
		return wire.DatabaseStatus{Primary: "db1", Writes: w, Problems: []mariadb.Problem{{Text: text, Cure: "look"}}}
	}
	for _, row := range []struct {
		part any
		want string
	}{
		{realserver.PartState{Last: now.Add(-time.Hour)}, ""},
		{realserver.PartState{Last: now, Found: []string{"arp_ignore was 0"}}, "notice The agent of rs1 had to repair its settings: arp_ignore was 0"},
		{tree(replica.Status{}, filesync.ServerStatus{State: filesync.Syncing, LastError: "long ago"}), ""},
		{tree(replica.Status{}, filesync.ServerStatus{Name: "rs2", State: filesync.Away, LastError: "refused"}), "warning rs2 is behind with the files of www: refused"},
		{tree(replica.Status{Problem: "not mounted"}), "warning rs1 does not sync the files of www: not mounted"},
		{tree(replica.Status{Drift: 9, Paused: "too many"}), "warning rs1 holds back deletions in www: too many"},
		{tree(replica.Status{Drift: 2}), "warning rs1 has local changes in www: 2 in all"},
		{tree(replica.Status{Undone: replica.Notice{Count: 2, Path: "a"}}), "warning File sync undid changes to www on rs1: 2 in all, the last to a"},
		{tree(replica.Status{Conflicts: replica.Notice{Count: 2, Path: "a"}}), "warning Files of www on rs1 lost a conflict: 2 in all, the last is a"},
		{tree(replica.Status{Warnings: []string{"can't read a"}}), "warning File sync has trouble with www on rs1: can't read a"},
		{wire.DatabaseStatus{}, ""},
		{database(mariadb.WritesWaiting, "db1 waits"), "critical The database takes no writes: db1 waits"},
		{database(mariadb.WritesProtected, "db2 lags"), "warning The database is at risk: db2 lags"},
		{wire.BackupState{}, ""},
		{
			wire.BackupState{Overdue: true, BackupStatus: backup.Status{Repository: "/b", Last: &backup.Job{Time: time.Unix(0, 0)}, Proven: &backup.Job{}}},
			"warning A backup to /b is overdue: the last one is from 1970-01-01 00:00 UTC",
		},
		{wire.BackupState{Problems: map[string]string{"verify": "disk full"}}, "warning Backups fail on rs1: verify: disk full"},
		{wire.BackupState{BackupStatus: backup.Status{Repository: "/b", Broken: 1}}, "warning /b has broken backups: 1 in all"},
		{
			wire.BackupState{BackupStatus: backup.Status{Repository: "/b", Incomplete: &backup.Incomplete{Lacks: backup.Notes{"no mount"}}}},
			"warning The newest backup in /b is incomplete: no mount",
		},
		{wire.BackupState{BackupStatus: backup.Status{Repository: "/b"}}, "warning /b has no backup yet: "},
		{wire.BackupState{BackupStatus: backup.Status{Repository: "/b", Last: &backup.Job{}}}, "notice No backup in /b has passed a test restore: "},
	} {
		var r draft
		r.addAgent(now, daemon.Snapshot{Parts: []daemon.PartStatus{{State: "running", Status: row.part}}})

		m := status.Machine{Name: "rs1", Contact: status.Contact{State: status.Answers}, Health: r.Health}
		var got strings.Builder
		for _, p := range verdict.Of(&status.Snapshot{Machines: []status.Machine{m}}).Problems {
			fmt.Fprintf(&got, "%s %s: %s", p.Level, p.What, p.Why)
		}

		if got.String() != row.want {
			t.Errorf("got %q, want %q", got.String(), row.want)
		}
	}
}

func TestRetentionInDoubt(t *testing.T) {
	var r draft
	r.addAgent(time.Now(), daemon.Snapshot{Config: "drover.conf", Warnings: []string{"given twice"}})
	if len(r.Faults) > 0 {
		t.Errorf("a warning that holds nothing up: got %v", r.Faults)
	}

	r.addAgent(time.Now(), daemon.Snapshot{Config: "drover.conf", RetentionInDoubt: true})
	m := status.Machine{Name: "rs1", Contact: status.Contact{State: status.Answers}, Health: r.Health}
	got := verdict.Of(&status.Snapshot{Machines: []status.Machine{m}}).Problems
	if len(got) != 1 || got[0].Level != status.Warning || got[0].What != "Old backups or files on rs1 don't expire" {
		t.Errorf("got %+v", got)
	}
}

func TestLoudPorts(t *testing.T) {
	var r draft
	at := netip.MustParseAddrPort
	quiet := func() ([]uint16, []netip.Addr, error) {
		return []uint16{80, 8080}, []netip.Addr{at("192.0.2.100:0").Addr(), at("192.0.2.101:0").Addr()}, nil
	}
	r.addQuietPorts([]uint16{80, 443}, nil, quiet)
	r.addQuietPorts(nil, []netip.AddrPort{at("192.0.2.100:8080"), at("192.0.2.100:25"), at("192.0.2.101:0"), at("192.0.2.102:80")}, quiet)
	r.addQuietPorts(nil, []netip.AddrPort{at("192.0.2.100:80")}, func() ([]uint16, []netip.Addr, error) { return nil, nil, errors.ErrUnsupported })

	want := []status.Fault{{Code: status.PortNotQuiet, Subject: "443", Values: status.Values{"port": "443"}}}
	for _, s := range [][2]string{{"192.0.2.100:8080", "8080"}, {"192.0.2.101:80", "80"}, {"192.0.2.101:8080", "8080"}} {
		want = append(want, status.Fault{Code: status.PortQuietInVain, Subject: s[0], Values: status.Values{"service": s[0], "port": s[1]}})
	}

	if diff := cmp.Diff(want, r.Faults); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
