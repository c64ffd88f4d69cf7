package cluster_test

import (
	"bytes"
	"os"
	"testing"
	"testing/synctest"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/cluster/store"
	"github.com/drover-lvs/drover/internal/cluster/store/memory"
	"github.com/drover-lvs/drover/test/must"
)

func copyFolder(t *testing.T, s *cluster.Session) string {
	folder := t.TempDir()
	must.NoError(t, os.CopyFS(folder, os.DirFS(s.Folder())))
	return folder
}

func openOn(t *testing.T, folder string, server *memory.Server) *cluster.Session {
	t.Helper()
	s, err := cluster.OpenOn(folder, server.Client())
	must.NoError(t, err)
	t.Cleanup(s.Close)
	return s
}

// branch returns a copy of a member on a store of its own, as a lying etcd could arrange it.
func branch(t *testing.T, s *cluster.Session) *cluster.Session {
	t.Helper()
	synctest.Wait()
	b := openOn(t, copyFolder(t, s), memory.New())
	must.NoError(t, b.Repair(t.Context()))
	return b
}

// raw returns a document as the store of s has it.
func raw(t *testing.T, s *cluster.Session, name string) []byte {
	t.Helper()
	v, err := s.Store().Get(t.Context(), "doc/"+name)
	must.NoError(t, err)
	return v.Data
}

// plant changes a document in the store behind the members' backs. nil deletes it.
func plant(t *testing.T, c *clustertest.Cluster, name string, data []byte) {
	t.Helper()

	synctest.Wait()
	txn := store.Txn{Put: map[string][]byte{"doc/" + name: data}}
	if data == nil {
		txn = store.Txn{Delete: []string{"doc/" + name}}
	}

	_, err := c.Server.Client().Commit(t.Context(), txn)
	must.NoError(t, err)
	synctest.Wait()
}

func write(t *testing.T, s *cluster.Session, name, data string, readers ...cluster.Role) {
	t.Helper()
	previous, _ := s.Read(t.Context(), name)
	_, err := s.Write(t.Context(), name, []byte(data), previous, readers...)
	must.NoError(t, err)
	synctest.Wait()
}

func wantDocument(t *testing.T, s *cluster.Session, name, data string, want error) {
	t.Helper()
	d, err := s.Read(t.Context(), name)
	wantError(t, "Read on "+s.Self().Name, err, want)
	if string(d.Data) != data {
		t.Fatalf("%s reads %q, want %q", s.Self().Name, d.Data, data)
	}
}

func remove(id string) func(*cluster.Roster) error {
	return func(r *cluster.Roster) error {
		r.Remove(id)
		return nil
	}
}

func pause(r *cluster.Roster) error {
	r.Paused = true
	return nil
}

func TestLyingStore(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		rs1 := c.Add("rs1", cluster.Server)
		stranger := clustertest.New(t).Director()

		write(t, d1, "config", "one")
		first := raw(t, d1, "config")
		write(t, d1, "config", "two")

		for range 3 {
			write(t, d1, "other", "x")
			write(t, stranger, "config", "x")
		}

		late := c.Add("rs2", cluster.Server) // has never seen the first version
		for _, row := range []struct {
			name string
			data []byte
			want error
		}{
			{"replay", first, cluster.ErrStale},
			{"deletion", nil, cluster.ErrStale},
			{"garbage", []byte("x\ny\nz"), cluster.ErrForged},
			{"a higher serial", bytes.Replace(first, []byte(`"serial":1`), []byte(`"serial":900`), 1), cluster.ErrForged},
			{"a later era", bytes.Replace(first, []byte(`"serial":1`), []byte(`"era":1,"serial":1`), 1), cluster.ErrForged},
			{"another document", raw(t, d1, "other"), cluster.ErrForged},
			{"another cluster", raw(t, stranger, "config"), cluster.ErrForged},
			{"a server's signature", cluster.SignAnyway(t, rs1, "config", nil), cluster.ErrForged},
		} {
			t.Log(row.name)
			plant(t, c, "config", row.data)

			for _, s := range []*cluster.Session{d1, late, c.Reopen(rs1)} {
				wantDocument(t, s, "config", "two", row.want)
			}

			wantError(t, "Faults", rs1.Faults()["config"], row.want)
			must.NoError(t, d1.Repair(t.Context()))
			wantDocument(t, rs1, "config", "two", nil)
		}
	})
}

func TestServerCannotChangeRoster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		rs1 := c.Add("rs1", cluster.Server)
		_, err := rs1.ChangeRoster(t.Context(), pause)
		wantError(t, "ChangeRoster", err, cluster.ErrNotDirector)

		for _, change := range []func(*cluster.Roster){
			func(r *cluster.Roster) { r.Remove(d1.Self().ID); r.Machines[0].Roles[0] = cluster.Director },
			func(r *cluster.Roster) { r.Machines[1].Roles[0] = cluster.Director },
			func(r *cluster.Roster) { r.Revoked = []string{d1.Self().ID} },
		} {
			wantError(t, "a server's roster", d1.AcceptRoster(cluster.SignAnyway(t, rs1, "roster", change)), cluster.ErrForged)
		}

		if r := d1.Roster(); len(r.With(cluster.Director)) != 1 || len(r.Revoked) > 0 {
			t.Errorf("the roster has changed: %+v", r)
		}
	})
}

func TestForkStopsChangesUntilOverruled(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		rs1 := c.Add("rs1", cluster.Server)
		rs2 := c.Add("rs2", cluster.Server)
		d2 := branch(t, c.Add("d2", cluster.Director))
		c.Remove(rs2)
		_, err := d2.ChangeRoster(t.Context(), pause)
		must.NoError(t, err)
		_, err = d2.Invite(t.Context(), []cluster.Role{cluster.Server}, cluster.Lifetime) // the longer branch
		must.NoError(t, err)
		plant(t, c, "roster", d2.SignedRoster())

		_, err = d1.ChangeRoster(t.Context(), pause)
		wantError(t, "ChangeRoster", err, cluster.ErrForked)
		_, err = d1.Write(t.Context(), "config", nil, cluster.Document{})
		wantError(t, "Write", err, cluster.ErrForked)
		wantError(t, "Repair", d1.Repair(t.Context()), cluster.ErrForked)
		if r := rs1.Roster(); r.Paused || len(r.Revoked) != 1 {
			t.Fatalf("rs1 has taken the other branch: %+v", r)
		}

		// Even the director that has missed the removal can't undo it.
		must.NoError(t, d2.Overrule(t.Context(), nil))
		plant(t, c, "roster", d2.SignedRoster())
		if _, back := rs1.Roster().Find("rs2"); back || !rs1.Roster().Paused {
			t.Fatalf("after Overrule: %+v", rs1.Roster())
		}
		write(t, d1, "config", "one")
		wantDocument(t, rs1, "config", "one", nil)
	})
}

func TestRemovedDirector(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		rs1 := c.Add("rs1", cluster.Server)

		synctest.Wait()
		away := copyFolder(t, rs1)
		d2 := c.Add("d2", cluster.Director)
		write(t, d1, "config", "by d1")

		rogue := branch(t, d1)
		_, err := d1.ChangeRoster(t.Context(), remove(d1.Self().ID))
		must.NoError(t, err)
		wantDocument(t, rs1, "config", "by d1", nil)
		_, err = d2.ChangeRoster(t.Context(), pause)
		must.NoError(t, err)

		// It knows neither the signer of the roster, nor the document of the removed director.
		back := openOn(t, away, c.Server)
		wantDocument(t, back, "config", "by d1", nil)
		if !back.Roster().Paused {
			t.Error("a machine that was away has not caught up")
		}

		write(t, rogue, "config", "too late")
		plant(t, c, "config", raw(t, rogue, "config"))
		wantDocument(t, rs1, "config", "by d1", cluster.ErrForged)
		must.NoError(t, rogue.Overrule(t.Context(), remove(d2.Self().ID)))
		wantError(t, "its new era", rs1.AcceptRoster(rogue.SignedRoster()), cluster.ErrForged)
		_, err = rs1.Peer(cluster.Impersonate(t, rogue, d2.Self()))
		wantError(t, "its certificate for d2", err, cluster.ErrStranger)

		_, err = d2.ChangeRoster(t.Context(), remove(d2.Self().ID))
		if err == nil {
			t.Error("the last director can leave")
		}
	})
}

func TestDirectorFromBackup(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		d1 := c.Add("d1", cluster.Director)
		rs1 := c.Add("rs1", cluster.Server)
		rs2 := c.Add("rs2", cluster.Server)

		write(t, d1, "config", "saved", cluster.Server)
		backup := cluster.ExportQuickly(t, d1, "open sesame")
		folder := t.TempDir()
		write(t, d1, "config", "lost", cluster.Server)
		write(t, c.Add("d2", cluster.Director), "accounts", "by a director that the backup lacks")
		c.Remove(rs2)
		synctest.Wait()

		if cluster.Import(folder, backup, "wrong") == nil {
			t.Fatal("Import takes a wrong passphrase")
		}

		must.NoError(t, cluster.Import(folder, backup, "open sesame"))
		fresh := memory.New()
		restored := openOn(t, folder, fresh)
		must.NoError(t, restored.Overrule(t.Context(), nil))
		rs1 = openOn(t, copyFolder(t, rs1), fresh)
		wantDocument(t, rs1, "config", "saved", nil)
		if r := rs1.Roster(); len(r.Machines) != 2 {
			t.Errorf("want d1 and rs1, got %+v", r.Machines)
		}

		wantError(t, "Repair", rs1.Repair(t.Context()), cluster.ErrStale)
		wantDocument(t, restored, "accounts", "", nil)
		write(t, restored, "accounts", "new")
		wantDocument(t, rs1, "accounts", "new", nil)
	})
}
