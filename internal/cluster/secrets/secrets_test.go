package secrets

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/net/trust"
	"github.com/drover-lvs/drover/test/must"
)

const (
	databaseSecret = "v1:ABCDEFGHIJKLMNOPQRSTUVWXYZ\n"
	checkSecret    = "0123456789abcdef0123456789abcdef\n"
)

type machine struct {
	*cluster.Session
	t   *testing.T
	dir string
}

func add(t *testing.T, c *clustertest.Cluster, name string, role cluster.Role, files map[string]string) machine {
	m := machine{c.Add(name, role), t, t.TempDir()}
	for name, text := range files {
		must.NoError(t, os.WriteFile(filepath.Join(m.dir, name), []byte(text), 0o600))
	}
	return m
}

func (m machine) sync(want string) {
	m.t.Helper()

	synctest.Wait()
	states, err := Sync(m.t.Context(), m.Session, m.dir)
	must.NoError(m.t, err)

	var got []string
	for _, s := range states {
		got = append(got, s.Name+" "+string(s.Status))
	}

	if got := strings.Join(got, ", "); got != want {
		m.t.Fatalf("%s: got %q, want %q", m.Self().Name, got, want)
	}
}

func (m machine) file(name string) string {
	data, _ := os.ReadFile(filepath.Join(m.dir, name))
	return string(data)
}

func TestAdoptsAndSpreadsByRole(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		key := trust.NewKey()
		d1 := add(t, c, "d1", cluster.Director, map[string]string{directorKey: key.Text()})
		rs1 := add(t, c, "rs1", cluster.Database, map[string]string{"mariadb.secret": databaseSecret, "mariadb-check.secret": checkSecret})

		d1.sync("sync.key written, director.key published")
		rs1.sync("agent.key written, mariadb.secret only here, mariadb-check.secret only here")
		d1.sync("sync.key same, director.key same, mariadb-check.secret written")

		d2 := add(t, c, "d2", cluster.Director, nil)
		rs2 := add(t, c, "rs2", cluster.Database, nil)
		witness := add(t, c, "w", cluster.Witness, nil)

		d2.sync("sync.key written, director.key written, mariadb-check.secret written")
		c.Cut(rs2.Session, true)
		rs2.sync("agent.key written, mariadb.secret written, mariadb-check.secret written")
		witness.sync("")
		if d2.file("sync.key") != d1.file("sync.key") || rs2.file("mariadb.secret") != databaseSecret || rs2.file(agentKey) != key.ForAgents().Text() {
			t.Error("a new machine has other secrets")
		}
		if _, err := trust.ReadKey(filepath.Join(d2.dir, directorKey), trust.Director); err != nil {
			t.Error(err)
		}

		for reader, name := range map[machine]string{rs1: directorKey, rs2: "sync.key", witness: "mariadb.secret"} {
			if _, err := reader.Stored(prefix + name); !errors.Is(err, cluster.ErrNotReader) {
				t.Errorf("%s reads %s: %v", reader.Self().Name, name, err)
			}
		}

		if got := strings.Join(Exposed(d1.Session, rs1.Self()), " "); got != "agent.key mariadb.secret mariadb-check.secret" {
			t.Errorf("Exposed = %s", got)
		}
	})
}

func TestWebServerNeitherGetsNorChoosesDatabaseSecrets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const own = "v1:ZYXWVUTSRQPONMLKJIHGFEDCBA\n"
		files := map[string]string{
			"mariadb.secret": databaseSecret, "mariadb-check.secret": checkSecret, "backup.hosts": "host ssh-ed25519 key\n",
			"backup.ssh": "-----BEGIN PRIVATE KEY-----\nx\n-----END PRIVATE KEY-----\n",
		}

		c := clustertest.New(t)
		d1 := add(t, c, "d1", cluster.Director, nil)

		web := add(t, c, "web", cluster.Server, map[string]string{"mariadb.secret": own})
		for name, text := range files {
			must.NoError(t, kind{name: name}.offer(t.Context(), web.Session, text))
		}

		d1.sync("sync.key written")
		add(t, c, "db", cluster.Database, files).sync("mariadb.secret only here, mariadb-check.secret only here, backup.ssh only here, backup.hosts only here")
		d1.sync("sync.key same, mariadb-check.secret written")
		web.sync("")

		for name := range files {
			if _, err := web.Stored(prefix + name); !errors.Is(err, cluster.ErrNotReader) {
				t.Errorf("web reads %s: %v", name, err)
			}
		}

		if web.file("mariadb.secret") != own {
			t.Error("web's own file has changed")
		}
	})
}

func TestServerPlantsNothing(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := add(t, c, "d1", cluster.Director, nil)

		rs1 := add(t, c, "rs1", cluster.Database, nil)
		for name, text := range map[string]string{
			"sync.key": checkSecret, directorKey: trust.NewKey().Text(), agentKey: trust.NewKey().ForAgents().Text(),
			"proxy.key": trust.NewProxyKey().Text(), "mariadb-check.secret": "include /tmp/x\n", "../keepalived.conf": "x",
		} {
			must.NoError(t, kind{name: name}.offer(t.Context(), rs1.Session, text))
		}

		_, err := store.Put(t.Context(), rs1.Store(), prefix+"sync.key/"+d1.Self().ID, rs1.Sign(prefix+"sync.key/"+d1.Self().ID, nil), 0)
		must.NoError(t, err)
		d1.sync("sync.key written")
		if got := Exposed(d1.Session, d1.Self()); len(got) != 1 || d1.file("sync.key") == checkSecret {
			t.Errorf("the cluster has taken a server's file: %v", got)
		}
		if left, _ := d1.Store().List(t.Context(), prefix); len(left.Values) > 0 {
			t.Errorf("%d offers are left", len(left.Values))
		}
		if _, err := Rotate(t.Context(), rs1.Session, "sync.key"); !errors.Is(err, cluster.ErrNotDirector) {
			t.Errorf("Rotate on a server: %v", err)
		}
	})
}

func TestRotationSparesFilesThatDiffer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		key := trust.NewKey()
		other := trust.NewKey().ForAgents().Text()
		d1 := add(t, c, "d1", cluster.Director, map[string]string{directorKey: key.Text(), "sync.key": checkSecret})
		rs1 := add(t, c, "rs1", cluster.Database, map[string]string{agentKey: key.ForAgents().Text(), "mariadb.secret": "short"})
		rs2 := add(t, c, "rs2", cluster.Server, map[string]string{agentKey: other})

		d1.sync("sync.key published, director.key published")
		rs1.sync("agent.key same, mariadb.secret failed")
		rs2.sync("agent.key differs")

		for range 2 { // rs1 misses the first
			_, err := Rotate(t.Context(), d1.Session, directorKey)
			must.NoError(t, err)
		}

		d1.sync("sync.key same, director.key written")
		rs1.sync("agent.key written, mariadb.secret failed")
		rs2.sync("agent.key differs")

		fresh, err := trust.ParseKey(d1.file(directorKey), trust.Director)
		must.NoError(t, err)
		if fresh.Text() == key.Text() || rs1.file(agentKey) != fresh.ForAgents().Text() || rs2.file(agentKey) != other {
			t.Error("the files are wrong after the rotation")
		}

		for _, name := range []string{agentKey, "mariadb.secret", "nothing"} {
			if _, err := Rotate(t.Context(), d1.Session, name); err == nil {
				t.Errorf("Rotate accepts %s", name)
			}
		}
	})
}

func TestSecretsAsEditorsLeaveThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const key = "-----BEGIN PRIVATE KEY-----\nx\n-----END PRIVATE KEY-----\n"
		windows := func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") }
		c := clustertest.New(t)
		d1 := add(t, c, "d1", cluster.Director, nil)
		db := add(t, c, "db", cluster.Database, map[string]string{"mariadb.secret": windows(databaseSecret)})

		for name, text := range map[string]string{"backup.ssh": key, "mariadb.secret": databaseSecret} {
			_, err := Set(t.Context(), d1.Session, name, windows(text))
			must.NoError(t, err)
		}

		db.sync("mariadb.secret same, backup.ssh written")
		if db.file("backup.ssh") != key {
			t.Errorf("got %q, want %q", db.file("backup.ssh"), key)
		}

		for _, text := range []string{key, "ssh-ed25519 AAAA root@db\n"} {
			if _, err := Set(t.Context(), d1.Session, "backup.hosts", text); err == nil {
				t.Errorf("backup.hosts may be %q", text)
			}
		}
	})
}
