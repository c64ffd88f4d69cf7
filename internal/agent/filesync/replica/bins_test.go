package replica

import (
	"os"
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestEmptyTrash(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "")
	a.rules.Trash = 48 * time.Hour

	a.inBubble(func(t *testing.T) { // it is midnight on 2000-01-01
		a.shell(`mkdir ../work/trash; cd ../work/trash
			for bin in notes 19991231T230000.000000Z{,-conflict,-overwritten,-rescued} 20000101T000000.000000Z-{conflict,overwritten}; do
				mkdir $bin; : > $bin/${bin:0:4}
			done`)

		after := func(d time.Duration, want ...string) Status {
			t.Helper()

			time.Sleep(d)
			a.emptyTrash()
			must.NoError(t, a.Scan())
			wantTrash(t, a.Replica, want...)
			equal(t, "bytes", int64(len(want))*2*nameCost, a.Status().Trash)

			return a.Status()
		}

		a.rules.TrashSize = 5 * 2 * nameCost
		five := []string{"deleted 1999", "conflict 1999", "rescued 1999", "conflict 2000", "overwritten 2000"}
		equal(t, "conflicts", Notice{Count: 2, Path: "2000", Time: time.Now()}, after(0, five...).Conflicts)
		equal(t, "conflicts of yesterday", Notice{}, after(25*time.Hour, five...).Conflicts)
		after(22*time.Hour, five[2:]...)
		after(time.Hour, "rescued 1999")
		a.shell("test -e ../work/trash/notes/note")
	})
}

func TestTrashHasAFolderForEachBatchAndReason(t *testing.T) {
	a, b := pair(t, oneWay, "echo 1 | tee a b c d")
	for _, script := range []string{"rm a b; echo 2 > d", "rm c"} {
		a.run(script)
		a.sync(b)
	}

	bins, err := os.ReadDir(b.trashFolder())
	must.NoError(t, err)

	var endings []string
	for _, bin := range bins {
		endings = append(endings, bin.Name()[len(trashLayout):])
	}

	equal(t, "endings", []string{"", "-overwritten", ""}, endings)
}

func TestTrashThatCannotBeEmptiedKeepsItsLimit(t *testing.T) {
	a := newPeer(t, oneWay, "web1", "touch release")
	mount(t, a.trashFolder()+"/20000101T000000.000000Z-overwritten")
	a.rules.TrashSize = nameCost
	must.NoError(t, a.Drop("release"))
	a.wantEvents("FAILED can't empty the trash")
	a.wantNames("")
	wantTrash(t, a.Replica)
}
