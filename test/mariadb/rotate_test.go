package mariadb_test

import (
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/drover-lvs/drover/internal/cluster/secrets"
	"github.com/drover-lvs/drover/test/tier"
)

// TestSlowRotate replaces the secrets of a pair under load, and again while the former primary is down.
func TestSlowRotate(t *testing.T) {
	tier.Slow(t)
	t.Parallel()

	s := newAutoSite(t, 2, "")
	lb := s.director
	db1 := s.healthy()

	s.await("the secret on the director", func() bool { return strings.Contains(lb.cluster("secrets"), secrets.CheckSecret) })
	s.contains(lb.in(lb.host, "sh", "-c", "! "+lb.clusterVariable()+" drover cluster rotate"), "reads a copy")
	conf := strings.ReplaceAll(lb.read("../keepalived.conf"), db1.dir, lb.dir)
	conf += "drover {\nconnection_sync {\ninterface eth0\nkey_file " + lb.path("sync.key") + "\n}\n}\n"
	s.must(os.WriteFile(filepath.Join(s.folder, "keepalived.conf"), []byte(conf), 0o600))
	lb.in(lb.host, "drover", "reload")
	s.awaitPool(s.writer, "db1")
	s.awaitPool(s.reader, "db2")

	l := s.startLoad(gentle)

	// The readers' pool may still be settling after the reload.
	failure := regexp.MustCompile(`Access denied|Disabling service \S+ of VS \[` + s.writer.String())
	downs := func() int { return len(failure.FindAllString(lb.in(lb.host, "drover", "logs"), -1)) }
	old := db1.read("mariadb.secret")
	epoch := db1.epoch()
	failed := l.failed.Load()
	down := downs()
	begin := time.Now()

	t.Log(lb.cluster("rotate"))
	gap, _ := l.gap(begin)
	t.Logf("it took %v; the longest pause of writes was %v", time.Since(begin), gap)
	if l.failed.Load() != failed || db1.epoch() != epoch || downs() != down {
		t.Errorf("%d orders have failed, and the epoch is %s:\n%s",
			l.failed.Load()-failed, db1.epoch(), lb.in(lb.host, "drover", "logs"))
	}

	s.wantSecret(old, false)
	s.wantSecret(db1.read("mariadb.secret"), true)

	s.healthy()
	old = db1.read("mariadb.secret")
	s.machines[db1].Kill()
	s.awaitPool(s.writer, "db2")
	s.await("the event of a failed check", func() bool { return downs() > down })
	lb.cluster("rotate", "--without", "db1")
	s.machines[db1].Start()
	db1.awaitAlarm("db1 is a replica of db2")
	l.verify()
	s.wantSecret(old, false)
}

// wantSecret checks that each of Drover's accounts on each server accepts a secret, or that each refuses it.
func (s *site) wantSecret(secret string, accepted bool) {
	s.t.Helper()

	for _, n := range s.nodes {
		for _, user := range []string{"drover_admin", "drover_replica", "drover_director", "drover_heartbeat"} {
			network := "tcp"
			address := netip.AddrPortFrom(n.addr, 3306).String()
			if user == "drover_heartbeat" {
				network = "unix"
				address = n.path("socket")
			}

			db := s.client(s.except(n)[0].host, network, address, user, secrets.DatabasePassword(secret, user))
			if err := db.PingContext(s.t.Context()); (err == nil) != accepted {
				s.t.Errorf("%s on %s: got %v, want accepted: %v", user, n.name, err, accepted)
			}

			db.Close()
		}
	}
}
