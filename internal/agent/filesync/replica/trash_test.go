package replica

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/test/must"
)

// trashed lists a trash as "REASON PATH", the oldest first.
func trashed(t *testing.T, r *Replica) (all []string) {
	t.Helper()

	files, err := r.Trash(".")
	must.NoError(t, err)

	for _, f := range files {
		all = append(all, fmt.Sprint(f.Reason, " ", f.Path))
	}

	return all
}

func wantTrash(t *testing.T, r *Replica, want ...string) {
	t.Helper()
	if diff := cmp.Diff(want, trashed(t, r)); diff != "" {
		t.Errorf("trash of %s (-want +got):\n%s", r.self, diff)
	}
}

const random = "random() { for name; do head -c 300K /dev/urandom > $name; done; }; random "

func full(name disk.Text, r *Replica) Failure {
	return Failure{name, "the trash on web2 is full: raise trash_size, or delete folders in " + r.trashFolder()}
}

func TestTrashLimit(t *testing.T) {
	from := server(t, "web1", "touch lock; "+random+"a b c d e big")
	to := server(t, "web2", "")
	from.rules.MaxDelete = 100
	to.rules.TrashSize = 1 << 20

	step := func(script string, want ...Failure) {
		t.Helper()
		run(t, from, script)
		commit(t, fetch(t, from, to), want...)
	}

	step("true")
	step("rm a")
	step("echo more >> big")
	wantTrash(t, to, "deleted a")
	step(random + "b")
	step(random + "c")
	step(random + "d")
	wantTrash(t, to, "deleted a", "overwritten c", "overwritten d")
	step("rm b c")
	step(random + "d; mv big moved")
	wantTrash(t, to, "deleted a", "deleted b", "deleted c")
	step("rm e lock", full("e", to))
	run(t, to, "test -e e -a ! -e lock -a ! -e big; cmp d "+from.rules.Path+"/d; rm ../work/trash/*/a")
	to.recountAt = time.Now().Add(time.Hour) // a large trash is measured seldom
	step("", full("e", to))
	to.recountAt = time.Time{}
	step("true")
	wantTrash(t, to, "deleted b", "deleted c", "deleted lock", "deleted e")
}

func TestConflictsAreKeptAndReported(t *testing.T) {
	for _, kind := range []string{"shared", "merge"} {
		t.Run(kind, func(t *testing.T) {
			all := peers(t, 2)
			a, b := all[0], all[1]
			a.rules.Shared = kind == "shared"
			b.rules.Shared = kind == "shared"
			run(t, a.Replica, "echo old | tee both one same")
			a.send(b, 9)
			run(t, b.Replica, "echo loser > both; echo new > same")
			run(t, a.Replica, "echo winner > both; echo new | tee one same; touch -d '1 hour' both")
			b.send(a, 9)
			a.send(b, 9)
			wantTrash(t, a.Replica)
			wantTrash(t, b.Replica, "conflict both", "overwritten one")
			b.wantEvents("CONFLICT 1 file changed on two servers at once, such as both")
			run(t, b.Replica, "grep winner both; grep loser ../work/trash/*-conflict/both")
			b.away(func() {})
			b.emptyTrash()
			must.NoError(t, b.Scan())
			if got := b.Status().Conflicts; got.Count != 1 || got.Path != "both" {
				t.Errorf("after a restart, the conflicts are %+v, want both", got)
			}
		})
	}
}

func TestLeftoversAreBounded(t *testing.T) {
	r := server(t, "web2", "mkdir -p ../work/incoming/{web1,gone}/files; cd ../work/incoming; seq 99 > web1/files/large; touch web1/files/{a,b}; touch -d -2days gone")
	_, err := r.Expect(origin, []Offer{{Path: "a"}})
	must.NoError(t, err)
	r.emptyTrash()

	got := contents(t, r.incoming(""))
	_, ok := got["web1/files/a"]
	if !ok || len(got) != 5 || !strings.HasSuffix(got["web1/files/large"], "99") {
		t.Errorf("got %v, want only a and large of web1", got)
	}
}

func TestMovedFolderWithADeletedFile(t *testing.T) {
	from := server(t, "web1", "mkdir a b; echo 1 > a/1; echo 2 > a/2; echo 3 > b/3")
	to := server(t, "web2", "")
	from.rules.MaxDelete = 100
	commit(t, fetch(t, from, to))
	run(t, from, "rm a/1")
	run(t, from, "mv a c; mv b d")

	offers, err := from.Offers(func() []string { return []string{"a", "a/1", "a/2", "b", "b/3"} })
	must.NoError(t, err)
	d, err := to.Expect(origin, offers)
	must.NoError(t, err)
	commit(t, d)
	wantTrash(t, to, "deleted a/1", "deleted a/2", "overwritten b/3")
}

func TestOldReleaseMayLeaveTheTrashEarlyUnlessEdited(t *testing.T) {
	a, b := pair(t, oneWay, "mkdir -p {1,2}/d; echo 1 | tee {1,2}/d/f")
	b.run("echo local > 2/d/f")

	for _, release := range []string{"1", "2"} {
		must.NoError(t, a.Drop(release))
		offers, err := a.Offers(func() []string { return []string{release, release + "/d", release + "/d/f"} })
		must.NoError(t, err)
		commit(t, a.transfer(b, offers))
	}

	wantTrash(t, a.Replica, "overwritten 1/d/f", "overwritten 2/d/f")
	wantTrash(t, b.Replica, "overwritten 1/d/f", "deleted 2/d/f")
}

func TestDeletingOneOfTwoHardLinksLosesNothing(t *testing.T) {
	a, b := pair(t, oneWay, smallSite)
	a.rules.MaxDelete = 0
	a.rules.FreeDeletes = 0
	a.run("rm h")
	a.sync(b)
	wantTrash(t, b.Replica, "overwritten h")
}
