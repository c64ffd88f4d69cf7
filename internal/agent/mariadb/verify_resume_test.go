package mariadb

import (
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/drover-lvs/drover/internal/agent/mariadb/compare"
)

func TestCheckpoint(t *testing.T) {
	type site struct {
		primary          *server
		replica, healthy *compare.Replica
		saved            *checkpoint
	}

	for _, c := range []struct {
		name    string
		after   func(site)
		resumes bool
	}{
		{"killed", func(site) {}, true},
		{"interrupted", func(s site) { s.saved.close(io.EOF) }, true},
		{"finished", func(s site) { s.saved.close(nil) }, false},
		{"a replica has left", func(s site) {
			s.healthy.Err = io.EOF
			s.saved.close(nil)
			s.healthy.Err = nil
		}, true},
		{"no replica took part", func(s site) {
			s.saved.replicas = nil
			s.saved.close(nil)
		}, true},
		{"too old", func(site) { time.Sleep(checkpointLife + time.Second) }, false},
		{"a failover", func(s site) { s.primary.Record.Epoch++ }, false},
		{"a replica is back", func(s site) { s.replica.Err = nil }, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := site{primary: newServer(Member{Name: "db1"}), replica: &compare.Replica{Err: io.EOF}, healthy: &compare.Replica{}}
			live := &compare.Live{Replicas: []*compare.Replica{s.replica, s.healthy}}
			cluster := Cluster{
				config:  Config{RescueFolder: t.TempDir() + "/new"},
				servers: servers{s.primary, newServer(Member{Name: "db2"}), newServer(Member{Name: "db3"})},
				self:    s.primary,
			}

			s.saved = cluster.newCheckpoint(s.primary, live)
			time.Sleep(checkpointEvery)
			s.saved.reach("t", compare.Bookmark{Done: true})
			c.after(s)

			next := cluster.newCheckpoint(s.primary, live)
			if got := next.resume()["t"].Done; got != c.resumes {
				t.Errorf("%s: resumes: %t", c.name, got)
			}

			// A second interruption must keep what the first run has reached, and when that run began.
			if next.Tables["t"].Done != c.resumes || next.Began.Equal(s.saved.Began) != c.resumes {
				t.Errorf("%s: the next checkpoint is %+v", c.name, next)
			}
		})
	}
}
