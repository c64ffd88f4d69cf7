package mariadb

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/internal/net/sqlconn"
	"github.com/drover-lvs/drover/test/must"
)

// An expiringServer has only the period of its binary logs.
type expiringServer struct {
	period  string
	refusal error // of a change
}

func (s *expiringServer) Variables(context.Context, string) (sqlconn.Row, error) {
	return sqlconn.Row{"binlog_expire_logs_seconds": s.period}, nil
}

func (s *expiringServer) Do(_ context.Context, _, statement string, _ ...any) error {
	if s.refusal == nil {
		s.period = strings.TrimPrefix(statement, "SET GLOBAL binlog_expire_logs_seconds=")
	}
	return s.refusal
}

const otherSettings = "[mariadbd]\nsync_binlog = 1\n"

// A keeperRig has a logKeeper with its server and file.
type keeperRig struct {
	t      *testing.T
	server expiringServer
	file   string
	keeper logKeeper
	events string
}

func withKeeper(t *testing.T, period string, test func(*keeperRig)) {
	synctest.Test(t, func(t *testing.T) {
		r := &keeperRig{t: t, server: expiringServer{period: period}, file: filepath.Join(t.TempDir(), "drover.cnf")}
		must.NoError(t, os.WriteFile(r.file, []byte(otherSettings), 0o600))
		r.restartAgent()
		test(r)
	})
}

func (r *keeperRig) restartAgent() {
	r.keeper = logKeeper{name: "db1", file: r.file, emit: func(e daemon.Event) { r.events += e.State + " " }}
}

// after updates the keeper at the start and at the end of a time, and returns the last error.
func (r *keeperRig) after(d time.Duration, neededBy string) error {
	_ = r.keeper.update(r.t.Context(), &r.server, neededBy)
	time.Sleep(d)
	return r.keeper.update(r.t.Context(), &r.server, neededBy)
}

func (r *keeperRig) expect(d time.Duration, neededBy, period string, inFile bool) {
	r.t.Helper()
	must.NoError(r.t, r.after(d, neededBy))

	text := string(must.Get(os.ReadFile(r.file)))
	option, _ := findKeepOption(text)
	if r.server.period != period || (option != "") != inFile || text != otherSettings+option {
		r.t.Fatalf("the period is %s, want %s; the file is %q", r.server.period, period, text)
	}
}

func TestLogsAreKeptWhileNeeded(t *testing.T) {
	withKeeper(t, "864000", func(r *keeperRig) {
		r.expect(keepLogsAfter-time.Second, "db2", "864000", false)
		r.expect(0, "", "864000", false)
		r.expect(keepLogsAfter-time.Second, "db2", "864000", false)
		r.expect(time.Second, "the backups", "0", true)
		r.expect(0, "", "864000", false)
		r.expect(keepLogsAfter, "db2", "0", true)

		r.restartAgent()
		r.expect(keepLogsAfter, "db2", "0", true)
		r.expect(0, "", "864000", false)

		if want := strings.Repeat("KEEPS_LOGS EXPIRES_LOGS ", 2); r.events != want {
			t.Errorf("got the events %q, want %q", r.events, want)
		}
	})
}

func TestLogsWithAShortPeriodAreKeptSooner(t *testing.T) {
	withKeeper(t, "100", func(r *keeperRig) {
		r.expect(9*time.Second, "db2", "100", false)
		r.expect(time.Second, "db2", "0", true)
	})
}

func TestKeeperLeavesTheOperatorsPeriod(t *testing.T) {
	withKeeper(t, "0", func(r *keeperRig) {
		r.expect(keepLogsAfter, "db2", "0", false)
		r.expect(0, "", "0", false)

		r.server.period = "864000"
		r.expect(keepLogsAfter, "db2", "0", true)

		r.server.period = "2592000"
		r.expect(keepLogsAfter, "db2", "0", true)
		r.expect(0, "", "2592000", false)
		r.expect(keepLogsAfter, "db2", "0", true)

		r.server.period = "3600"
		r.expect(keepLogsAfter, "db2", "3600", true)
		r.expect(0, "", "3600", false)
	})
}

func TestKeeperRepeatsAFailedStep(t *testing.T) {
	withKeeper(t, "864000", func(r *keeperRig) {
		for _, step := range []struct{ neededBy, period string }{{"db2", "0"}, {"", "864000"}} {
			r.server.refusal = errors.New("gone")
			if err := r.after(keepLogsAfter, step.neededBy); !errors.Is(err, r.server.refusal) {
				t.Fatalf("got %v, want the server's error", err)
			}

			r.server.refusal = nil
			r.expect(0, step.neededBy, step.period, step.neededBy != "")
		}
	})
}

func TestRemoveLetsLogsExpire(t *testing.T) {
	withKeeper(t, "864000", func(r *keeperRig) {
		r.expect(keepLogsAfter, "db2", "0", true)

		p := part{host: daemon.Host{State: r.t.TempDir()}}
		p.Set(Config{SettingsFile: r.file})
		must.NoError(r.t, p.Remove())
		r.expect(0, "", "0", false)
	})
}

type lackingBackups bool

func (b lackingBackups) LacksLogs() bool { return bool(b) }

func TestWhoNeedsLogs(t *testing.T) {
	self := ServerStatus{Member: Member{Name: "db1"}, Role: RoleReplica}
	current := ServerStatus{Role: RoleReplica, Replicating: true, Lag: new(30.0)}

	for name, row := range map[string]struct {
		other                  ServerStatus
		off, lacking           bool
		noBackups, brokenBlock bool
		want                   string
	}{
		"a current replica":       {other: current},
		"the primary":             {other: ServerStatus{Role: RolePrimary}},
		"a server that is down":   {other: ServerStatus{Role: RoleDown}, want: "db2"},
		"a stopped replica":       {other: ServerStatus{Role: RoleReplica, Lag: new(0.0)}, want: "db2"},
		"a lagging replica":       {other: ServerStatus{Role: RoleReplica, Replicating: true, Lag: new(31.0)}, want: "db2"},
		"an unknown lag":          {other: ServerStatus{Role: RoleReplica, Replicating: true}, want: "db2"},
		"backups that fail":       {other: current, lacking: true, want: "the backups"},
		"backups that were ended": {other: current, lacking: true, noBackups: true},
		"a broken backup block":   {other: current, brokenBlock: true, want: "the backups"},
		"without the keyword":     {other: ServerStatus{Role: RoleDown}, lacking: true, off: true},
	} {
		p := part{host: daemon.Host{
			Part:    func(string) any { return lackingBackups(row.lacking) },
			InForce: func(string) bool { return !row.noBackups },
			Settings: func(string) any {
				if row.noBackups || row.brokenBlock {
					return nil
				}
				return struct{}{}
			},
		}}

		config := defaults()
		config.KeepNeededLogs = !row.off
		row.other.Name = "db2"

		if got := p.whoNeedsLogs(&config, &Status{Self: self.Member, Servers: []ServerStatus{self, row.other}}); got != row.want {
			t.Errorf("%s: got %q, want %q", name, got, row.want)
		}
	}
}
