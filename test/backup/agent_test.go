package backup

import (
	"context"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/agent/backup"
	"github.com/drover-lvs/drover/internal/agent/backup/catalog"
	"github.com/drover-lvs/drover/internal/config/syntax"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
)

func (s *site) waitForStatus(what string, done func(backup.PartState) bool) {
	s.t.Helper()
	must.Eventually(s.t, what, func() bool {
		time.Sleep(150 * time.Millisecond) // each look is a process
		return done(ask[backup.PartState](s, "status"))
	})
}

// runWithClock takes a backup in this process, with a clock that is off.
func (s *site) runWithClock(kind catalog.Kind, off time.Duration) *backup.Made {
	s.configure()
	c, err := daemon.Settings[backup.Config](backup.Kind(), s.path("conf"), syntax.Options{})
	must.NoError(s.t, err)

	site, err := backup.Open(context.Background(), c, s.path("state/backup"))
	must.NoError(s.t, err)
	defer site.Close()

	site.Now = func() time.Time { return time.Now().Add(off) }
	m, err := site.Run(s.t.Context(), kind)
	must.NoError(s.t, err)

	return m
}

func TestSchedule(t *testing.T) {
	t.Parallel()

	const day = 24 * time.Hour
	ago := func(d time.Duration) string { return strings.ToLower(time.Now().Add(-d).Format("Monday 15:04\n")) }
	for off, want := range map[time.Duration]catalog.Kind{-30 * day: catalog.Full, -4 * day: catalog.Differential, -2 * day: catalog.Incremental, 400 * day: catalog.Full} {
		s := newSite(t)
		s.lines = "full " + ago(5*day) + "differential " + ago(3*day) + "incremental " + ago(day)
		s.runWithClock(catalog.Full, off)

		stop := s.agent()
		s.waitForStatus("the agent has proven a backup", func(st backup.PartState) bool { return st.Proven != nil })

		// status asks the agent before it reads the repository, so Running in that answer may be
		// from before the verify.
		must.Eventually(t, "the verify has ended", func() bool { return ask[backup.PartState](s, "status").Running == "" })
		all := s.list()
		same(t, "backups", 2, len(all))
		same(t, "the missed run", want, all[1].Kind)
		says(t, stop(syscall.SIGTERM), "backup took", "restore took")
	}
}

func TestAgentRetries(t *testing.T) {
	t.Parallel()

	s := newSite(t)
	metrics := "127.0.0.1:9101"
	s.lines = "takeover 1s\nfolder " + s.path("late") + "\n}\nagent {\nmetrics_address " + metrics

	stop := s.agent()
	s.waitForStatus("the agent reports the missing folder", func(st backup.PartState) bool { return st.Problems["backup"] != "" })
	says(t, s.sh("curl -s --noproxy '*' http://"+metrics+"/metrics"), `drover_backup_failing{task="backup"} 1`, "drover_backup_last_timestamp_seconds 0")
	s.drover("restore", "--folder", s.www) // the other folder is safe meanwhile
	s.sh("mkdir late")
	s.waitForStatus("it has a whole backup", func(st backup.PartState) bool { return st.Proven != nil && st.Problems == nil })
	says(t, stop(syscall.SIGTERM), "is not backed up", "works again")
}

func TestReplicaTakesBackup(t *testing.T) {
	t.Parallel()

	primary := newShop(t)
	replica := primary.replica()
	const lines = "verify never\nincremental never\nserver_name "
	primary.lines = lines + "a"
	replica.lines = lines + "b"

	stopPrimary := primary.agent()
	stopReplica := replica.agent()
	replica.waitForStatus("there is a backup", func(st backup.PartState) bool { return st.Last != nil && len(st.Servers) == 2 })
	says(t, primary.drover("status"), "on b (fresh replica)")
	same(t, "who took it", "b", primary.list()[0].Server)
	stopPrimary(syscall.SIGTERM)
	stopReplica(syscall.SIGTERM)

	// The replica's backup goes on with the primary's logs.
	replica.sql("STOP REPLICA")
	primary.order("the replica never saw this")
	want := primary.dump()
	then := mark()
	primary.sql("DROP TABLE shop.orders")
	primary.drover("restore", "--table=shop.orders", "--to", then)
	same(t, "shop", want, primary.dump())

	primary.sh("rm -r repo/2*")
	replica.agent()
	replica.waitForStatus("the replica is stale", func(st backup.PartState) bool { return st.Servers[len(st.Servers)-1].Role == backup.StaleReplica })
	stopPrimary = primary.agent()
	primary.waitForStatus("there is a backup", func(st backup.PartState) bool { return st.Last != nil })
	same(t, "who took it", "a", primary.list()[0].Server)
	stopPrimary(syscall.SIGTERM)

	// This is how a replaced primary of drover mariadb starts.
	primary.sql("CREATE DATABASE drover")
	primary.sql("CREATE TABLE drover.state (id INT)")
	primary.sql("SET GLOBAL read_only=1")
	primary.agent()
	primary.waitForStatus("the old primary is stale", func(st backup.PartState) bool {
		return len(st.Servers) == 2 && st.Servers[0].Role == backup.StaleReplica
	})
}
