package replica

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/drover-lvs/drover/internal/agent/filesync/disk"
	"github.com/drover-lvs/drover/internal/daemon"
	"github.com/drover-lvs/drover/test/must"
)

var origin = Sender{"web1", Claim{Epoch: 1, Origin: "web1"}}

// server opens a replica that does not run by itself. script fills its tree.
func server(t *testing.T, name, script string) *Replica {
	t.Helper()

	home := t.TempDir()
	rules := Rules{Name: "site", Path: home + "/site", Work: home + "/work", Origin: "web1", MaxDelete: 25, Trash: time.Hour, Exclude: []Pattern{"/var/own"}}
	must.NoError(t, os.Mkdir(rules.Path, 0o755))

	r, err := Open(t.Context(), rules, name, home+"/state", Hooks{Changed: func([]string) {}, Emit: func(daemon.Event) {}})
	must.NoError(t, err)
	t.Cleanup(r.close)

	run(t, r, script)
	return r
}

// run runs a script in the tree, and scans.
func run(t *testing.T, r *Replica, script string) {
	t.Helper()
	shell(t, r.rules.Path, script)
	must.NoError(t, r.Scan())
}

func shell(t *testing.T, folder, script string) {
	t.Helper()

	if script == "" {
		return
	}

	cmd := exec.Command("bash", "-ec", script)
	cmd.Dir = folder
	cmd.Env = append(os.Environ(), "LC_ALL=C")
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", script, err, out)
	}
}

// fetch begins a delivery of all that from has.
func fetch(t *testing.T, from, to *Replica) *Delivery {
	t.Helper()

	offers, err := from.Records()
	must.NoError(t, err)
	slices.SortFunc(offers, func(a, b Offer) int { return ComparePaths(a.Path, b.Path) })

	d, err := to.Expect(Sender{from.self, from.claim()}, offers)
	must.NoError(t, err)
	must.NoError(t, exec.Command("cp", "-rT", from.rules.Path, d.Folder).Run())

	return d
}

// dropStamps makes the next scan read all files. A test may write to a file in the clock tick in which it arrived, and
// only inotify would report that.
func dropStamps(r *Replica) {
	for _, n := range r.all {
		n.stamp.Ctime = 0
	}
}

func commit(t *testing.T, d *Delivery, want ...Failure) {
	t.Helper()

	got, err := d.Commit(nil)
	must.NoError(t, err)
	dropStamps(d.replica)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("failures (-want +got):\n%s", diff)
	}
}

func TestOffersStayInTheTree(t *testing.T) {
	r := server(t, "web2", "mkdir ../outside var; ln -s ../outside door")
	outside := filepath.Join(r.rules.Path, "../outside")
	uid, gid := uint32(os.Geteuid()), uint32(os.Getegid())
	folder := Record{Entry: disk.Entry{Kind: disk.Folder, Mode: 0o755, UID: uid, GID: gid}}
	d, err := r.Expect(origin, []Offer{
		{Path: "../outside/a", Record: folder},
		{Path: outside + "/b", Record: folder},
		{Path: "door/c", Record: folder},
		{Path: "linked", Link: "../state/state.json", Record: Record{Entry: disk.Entry{Kind: disk.File}}},
		{Path: "."},
		{Path: "device", Record: Record{Entry: disk.Entry{Kind: 9}}},
		{Path: "setuid", Record: Record{Entry: disk.Entry{Kind: disk.File, Mode: 0o4755}}},
		{Path: "var/own", Record: folder},
		{Path: "good", Record: folder},
	})
	must.NoError(t, err)

	const leaves = "not a path inside the tree"
	commit(t, d, Failure{"../outside/a", leaves}, Failure{disk.Text(outside + "/b"), leaves}, Failure{"door/c", "door is not a folder"},
		Failure{"linked", leaves}, Failure{".", leaves}, Failure{"device", "not a valid file"},
		Failure{"setuid", ErrSetuid.Error()})
	run(t, r, "rmdir ../outside var good")
}

func TestFolderBecomesALinkDuringADelivery(t *testing.T) {
	from := server(t, "web1", "mkdir -p a/b")
	to := server(t, "web2", "mkdir -p ../outside/b")
	commit(t, fetch(t, from, to))
	run(t, from, "echo x > a/b/page")

	d := fetch(t, from, to)
	run(t, to, "rm -r a; ln -s ../outside a")
	commit(t, d)
	run(t, to, "rmdir ../outside/b; test -f a/b/page")
}

func TestEpochIsCheckedAtCommit(t *testing.T) {
	from := server(t, "web1", "echo stale > page")
	to := server(t, "web2", "")
	d := fetch(t, from, to)

	must.NoError(t, to.Meet(Sender{"web3", Claim{Epoch: 2, Origin: "web3"}}))
	_, err := d.Commit(nil)
	if err == nil || !strings.Contains(err.Error(), "the origin is web3 in epoch 2") {
		t.Errorf("got %v, want a refusal", err)
	}

	must.NoError(t, from.Meet(Sender{"web2", to.claim()}))
	commit(t, fetch(t, from, to)) // the right epoch, but not from the origin
	run(t, to, "test ! -e page")
}

func TestChangedByteIsRefused(t *testing.T) {
	from := server(t, "web1", "echo one | tee bad good")
	to := server(t, "web2", "")
	d := fetch(t, from, to)
	must.NoError(t, os.WriteFile(d.Folder+"/bad", []byte("onE\n"), 0o600))
	commit(t, d, Failure{"bad", disk.ErrContent.Error()})
	run(t, to, "test $(ls) = good")
}

func TestExcludedPathOutlivesItsFolder(t *testing.T) {
	from := server(t, "web1", "mkdir var; touch var/page")
	to := server(t, "web2", "mkdir var; touch var/own")
	commit(t, fetch(t, from, to))
	run(t, from, "mv var lib")
	commit(t, fetch(t, from, to), Failure{"var", "the folder should go, but it holds the excluded var/own: move that away"})
	run(t, to, "test $(ls var) = own")
}

func TestSettingTheClockKeepsTheTrash(t *testing.T) {
	r := server(t, "web1", "touch page")
	r.now = func() time.Time { return time.Now().AddDate(-1, 0, 0) }
	must.NoError(t, r.Drop("page"))
	r.now = func() time.Time { return time.Now().AddDate(1, 0, 0) }
	r.emptyTrash()
	run(t, r, "ls ../work/trash/*/page")
}

func TestDeletionsCountForAnHour(t *testing.T) {
	for minutes, want := range map[int]bool{59: true, 60: false} {
		r := server(t, "web1", "touch {1..20}")
		run(t, r, "rm {1..4}")

		for range minutes {
			r.age()
		}

		run(t, r, "rm {5..8}")
		if got := r.Status().Paused != ""; got != want {
			t.Errorf("after %d minutes: paused is %t, want %t", minutes, got, want)
		}
	}
}

// Later versions must read these texts.
func TestFormatOne(t *testing.T) {
	r := server(t, "web2", "")
	must.NoError(t, r.loadRow([]byte("link"), []byte(`{"kind":3,"mode":511,"uid":1,"gid":2,"mtime":3,"data":"\\xd6\\n","version":4,"device":5,"inode":6}`)))

	want := Record{Entry: disk.Entry{Kind: disk.Symlink, Mode: 0o777, UID: 1, GID: 2, Mtime: 3, Data: "\xd6\n"}, Version: 4}
	if diff := cmp.Diff(want, r.node("link").Record); diff != "" {
		t.Errorf("record (-want +got):\n%s", diff)
	}

	var got state
	must.NoError(t, json.Unmarshal([]byte(`{"version":1,"path":"/srv/a","claim":{"epoch":2,"origin":"b"},"mounts":["/srv"],"paused":true,"deleted":[0,7]}`), &got))
	if diff := cmp.Diff(state{Version: 1, Path: "/srv/a", Claim: Claim{Epoch: 2, Origin: "b"}, Mounts: []disk.Text{"/srv"}, Paused: true, Deleted: []int{0, 7}}, got); diff != "" {
		t.Errorf("state (-want +got):\n%s", diff)
	}
}
