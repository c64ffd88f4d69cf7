package replica

import (
	"strings"
	"testing"

	"github.com/drover-lvs/drover/test/need"
)

// smallSite has a file, a folder and a pair of hard links.
const smallSite = "mkdir d; echo 1 > f; echo 2 > d/g; echo 3 > h; ln h i; touch -d 2001-01-01 . d f d/g h"

// The steps build on each other. The origin learns of them from inotify alone.
func TestChangesArrive(t *testing.T) {
	need.Root(t) // to give files to another user

	for _, kind := range []string{oneWay, merging, shared} {
		t.Run(kind, func(t *testing.T) {
			a, b := pair(t, kind, smallSite)
			commit(t, b.offer(a, ".")) // each server has made its own top folder

			for _, step := range []struct{ name, script, sent, trash string }{
				{"an edit", "echo 4 > d/g", "d/g", "overwritten d/g"},
				{"a longer text", "echo 55 > f", "f", "overwritten f"},
				{"a file grows", "echo 6 >> f", "f", ""},
				{"attributes", "chmod 700 f d; chown 7:8 f", "", ""},
				{"new folders", "mkdir -p e/e; echo 7 > e/e/n", "e/e/n", ""},
				{"a symbolic link", "ln -s f s", "", ""},
				{"a hard link", "ln f k", "", ""},
				{"an edit through a hard link", "echo 8 > i", "h", "overwritten h, overwritten i"},
				{"a copy", "cp -p f l", "l", ""},
				{"the copy becomes a hard link", "ln -f f l", "", ""},
				{"a hard link becomes a private copy", "cp -p i x; chmod 600 x; mv x i", "i", ""},
				{"a rename", "mv d/g d/m", "d/m", "overwritten d/g"},
				{"a deletion", "rm e/e/n", "", "deleted e/e/n"},
				{"a folder replaces a file", "rm h; mkdir h", "", "deleted h"},
				{"a file replaces a folder", "rm -r d; echo 9 > d", "d", "deleted d/m"},
			} {
				before := len(trashed(t, b.Replica))
				a.follow(step.script)
				equal(t, step.name+": sent", step.sent, a.sync(b))
				equal(t, step.name+": trash", step.trash, strings.Join(trashed(t, b.Replica)[before:], ", "))
				equal(t, step.name, a.snapshot(), b.snapshot())
				equal(t, step.name+": the receiver passes it on", kind != oneWay, len(b.queue) > 0)
				equal(t, step.name+": sent back", "", b.sync(a))
				equal(t, step.name+": offered again", nil, a.queue)
			}

			b.wantEvents()
		})
	}
}

func TestHardLinksSplitOnlyInAOneWayTree(t *testing.T) {
	for kind, sent := range map[string]string{oneWay: "i", merging: ""} {
		a, b := pair(t, kind, smallSite)
		a.run("cp -p i x; mv x i")
		equal(t, kind, sent, a.sync(b))
	}
}

func TestFileRestoresItsFolder(t *testing.T) {
	a, b := pair(t, oneWay, smallSite)
	b.run("rm -r d")
	a.run("echo new > d/g")
	commit(t, a.offer(b, "d/g"))
	equal(t, "tree", a.snapshot(), b.snapshot())
}

func TestSenderThatIsBehindGetsTheNewerFile(t *testing.T) {
	for _, kind := range []string{merging, shared} {
		a, b := pair(t, kind, smallSite)
		b.run("echo new > f")
		b.queue = nil
		commit(t, a.offer(b, "f", "h"))
		equal(t, kind, "f", b.sync(a))
	}
}

func TestNewServerTakesTheModeOfFolders(t *testing.T) {
	for _, kind := range []string{merging, shared} {
		a := newPeer(t, kind, "web1", "mkdir -m 750 d; touch -d 2001-01-01 . d")
		b := newPeer(t, kind, "web2", "mkdir -m 777 d")
		want := a.snapshot()
		b.sync(a)
		a.sync(b)
		equal(t, kind, want, b.snapshot())
	}
}

func TestNewFileDoesNotUndoAChmodOfItsFolder(t *testing.T) {
	a, b := pair(t, merging, smallSite)
	a.run("chmod 700 d")
	b.run("echo new > d/n")
	b.sync(a)
	a.sync(b)
	b.shell("test -e d/n -a $(stat -c %a d) = 700")
}
