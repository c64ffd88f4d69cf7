package replica

import (
	"os"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/test/must"
)

func TestFullDiskTakesTheFilesThatFit(t *testing.T) {
	for _, folder := range []string{"site", "work"} {
		t.Run(folder, func(t *testing.T) {
			a := newPeer(t, oneWay, "web1", random+"a b c d; echo > small; touch empty")
			b := newPeer(t, oneWay, "web2", "")
			mount(t, b.home+"/"+folder)
			equal(t, "sent", "a b c empty small", a.sync(b, Failure{"d", unix.ENOSPC.Error()}))
			b.wantNames("a b c empty small")
		})
	}
}

// smallWork returns a pair with five files of 300 KiB. web2's work folder has room for three.
func smallWork(t *testing.T) (a, b *peer) {
	a, b = pair(t, oneWay, random+"a b c d e")
	mount(t, b.rules.Work)
	b.rules.TrashSize = 1 << 30
	return a, b
}

func TestFullDiskKeepsDeletedFiles(t *testing.T) {
	a, b := smallWork(t)
	a.run("echo > e")
	a.sync(b)
	wantTrash(t, b.Replica, "overwritten e")
	a.run("rm a b c d")
	a.sync(b, Failure{"a", "the disk of the trash on web2 is full: make room for " + b.trashFolder()})
	wantTrash(t, b.Replica, "deleted b", "deleted c", "deleted d")
	b.wantNames("a e")
}

func TestDeliveryEvictsOnlyIfThatHelps(t *testing.T) {
	a, b := smallWork(t)
	for _, name := range []string{"a", "b", "c"} {
		a.run("echo > " + name)
		a.sync(b)
	}

	b.away(func() {})
	a.run("cat d e d e > huge; cp d new")
	d := a.offer(b, "huge", "new")
	equal(t, "a basis that does not fit", map[string]string{}, contents(t, d.Basis))
	commit(t, d, Failure{"huge", unix.ENOSPC.Error()})
	wantTrash(t, b.Replica, "overwritten b", "overwritten c")
}

func TestSendersShareTheRoom(t *testing.T) {
	b := newPeer(t, merging, "web2", "")
	mount(t, b.rules.Work)

	expect := func(from string, want ...string) *Delivery {
		t.Helper()
		const size = 600 << 10
		d, err := b.Expect(Sender{from, origin.Claim}, []Offer{{Path: "f", Record: Record{Entry: disk.Entry{Kind: disk.File, Size: size}}, Used: size}})
		must.NoError(t, err)
		equal(t, "needed from "+from, want, d.Needs)
		return d
	}

	first := expect("web1", "f")
	expect("web3")
	first.Abandon()
	shell(t, expect("web3", "f").Folder, "head -c 500K /dev/zero > f")
	expect("web3", "f") // only the rest needs room
}

func TestTrashKeepsRoomForSmallFiles(t *testing.T) {
	a, b := pair(t, oneWay, "touch index lock; "+random+"video")
	b.rules.TrashSize = 320 << 10
	a.run("rm lock video")

	d := a.offer(b, "lock", "video")
	must.NoError(t, os.RemoveAll(b.rules.Work)) // an operator may
	commit(t, d, full("video", b.Replica))
	wantTrash(t, b.Replica, "deleted lock")
}
