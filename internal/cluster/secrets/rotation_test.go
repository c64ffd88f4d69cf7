package secrets

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/cluster"
	"github.com/drover-lvs/drover/internal/cluster/clustertest"
	"github.com/drover-lvs/drover/internal/net/remote"
	"github.com/drover-lvs/drover/test/must"
)

func TestRotationSteps(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const name, old = DatabaseSecret, databaseSecret
		c := clustertest.New(t)
		ctx := t.Context()
		d := c.Director()
		db := add(t, c, "db1", cluster.Database, nil)
		away := add(t, c, "db2", cluster.Database, map[string]string{name: old, name + ".next": "the user's"})

		want := func(got any, want ...any) {
			t.Helper()
			if diff := cmp.Diff(want, got); diff != "" {
				t.Fatalf("(-want +got):\n%s", diff)
			}
		}

		files := func(m machine) []any {
			synctest.Wait()
			_, err := Sync(ctx, m.Session, m.dir)
			must.NoError(t, err)
			want([]any{m.file(CheckSecret)}, DatabasePassword(m.file(name), "drover_director")+"\n")
			return []any{m.file(name), m.file(name + ".next"), m.file(name + ".retiring")}
		}

		var now Change
		advance := func() (err error) {
			must.NoError(t, errors.Join(Advance(ctx, d, name, now.Rotation), Derive(ctx, d, name)))
			want([]any{errors.Is(Advance(ctx, d, name, now.Rotation), cluster.ErrOvertaken)}, true)
			now, err = ReadChange(ctx, d, name)
			return err
		}

		_, err := Set(ctx, d, name, old)
		must.NoError(t, err)
		names, err := Rotatable(ctx, d)
		want([]any{names, err, Files(name), Files(SyncKey), Holds(db.Self(), name)}, []string{name}, nil, []string{name, CheckSecret}, []string{SyncKey}, true)

		must.NoError(t, advance())
		fresh := now.New
		want([]any{fresh != old, DatabaseGroup(fresh) + "\n", len(nextDatabaseSecret(fresh))}, true, old, len(fresh))
		want(append(files(db), now.Values()), old, fresh, old, []string{old, fresh})
		must.NoError(t, advance())
		want(append(files(db), now.Values()), fresh, fresh, old, []string{fresh, old})
		must.NoError(t, advance())
		want(append(files(db), now.Old), fresh, "", "", old)
		must.NoError(t, advance())
		want(append(files(away), now.Old), fresh, "the user's", "", fresh)

		must.NoError(t, advance())
		files(db)
		_, err = Set(ctx, d, name, fresh) // it ends the rotation
		want(append(files(db), err), fresh, "", "", nil)
	})
}

func TestOldPublicKeyGoes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := clustertest.New(t)
		db := add(t, c, "db1", cluster.Database, map[string]string{"backup.ssh.pub": "old"})
		for range 2 {
			_, err := Set(t.Context(), c.Director(), BackupKey, remote.NewKeyText())
			must.NoError(t, err)
			db.sync("backup.ssh written")
		}

		if db.file("backup.ssh.pub") != "" {
			t.Error("ssh would offer the old key")
		}
	})
}
