package replica

import (
	"testing"
	"time"

	"github.com/drover-lvs/drover/test/must"
)

func TestDeposedOriginKeepsItsFiles(t *testing.T) {
	old := server(t, "web1", "echo one | tee page kept")
	next := server(t, "web2", "")
	old.rules.Failover = true
	commit(t, fetch(t, old, next))
	run(t, old, "echo unsent | tee page upload")
	must.NoError(t, next.Succeed(next.claim(), 3))

	from := Sender{"web2", next.claim()}
	must.NoError(t, old.Meet(from))
	must.NoError(t, old.Forget(from, []string{"upload"}))
	commit(t, fetch(t, next, old))

	wanted, err := old.Wanted(from)
	must.NoError(t, err)
	if len(wanted) != 1 {
		t.Fatalf("it asks for %q, want the upload, although that is a third of the tree", wanted)
	}

	must.NoError(t, old.Rejoined(from)) // too early
	d, err := old.Expect(from, []Offer{{Path: "upload"}})
	must.NoError(t, err)
	commit(t, d)
	must.NoError(t, old.Rejoined(from))
	run(t, next, "echo later > kept")
	commit(t, fetch(t, next, old))

	old.rules.Trash = time.Nanosecond
	old.emptyTrash()
	run(t, old, `test "$(cat page kept ../work/trash/*-rescued/{page,upload} | xargs)" = "one later unsent unsent"; test ! -e upload`)
	if n := old.Status().Rescued.Count; n != 2 {
		t.Errorf("%d files are rescued, want 2", n)
	}
}

func TestDeposedOriginRescuesNoOldRelease(t *testing.T) {
	a, b := pair(t, oneWay, "mkdir -p releases/{1,2}; echo 0 | tee releases/{1,2}/page; ln -s releases/1 current")
	a.rules.Failover = true
	a.rules.Releases = 5
	a.run("echo unsent > releases/2/page")

	must.NoError(t, b.Succeed(origin.Claim, 3))
	b.run("ln -sfn releases/2 current; echo 2 > releases/2/page")
	must.NoError(t, b.Drop("releases/1"))

	must.NoError(t, a.Meet(b.sender()))
	b.sync(a)
	wantTrash(t, a.Replica, "overwritten releases/1/page", "overwritten current", "rescued releases/2/page")
}

func TestChangedCopyDoesNotSucceed(t *testing.T) {
	old := server(t, "web1", "echo one > page")
	next := server(t, "web2", "")
	commit(t, fetch(t, old, next))
	shell(t, next.rules.Path, "rm page")
	if err := next.Succeed(next.claim(), 3); err == nil || err.Error() != "web2 has local changes" {
		t.Errorf("got %v, want a refusal", err)
	}
}

func TestWhatADeposedOriginRescues(t *testing.T) {
	for kind, want := range map[string][]string{
		oneWay:  {"rescued both", "rescued one"},
		merging: {"rescued both", "overwritten one"},
		shared:  {"conflict both", "overwritten one"},
	} {
		t.Run(kind, func(t *testing.T) {
			a, b := pair(t, kind, "echo 0 | tee both one")
			a.rules.Failover = true
			a.run("echo 1 > both")
			must.NoError(t, b.Succeed(origin.Claim, 3))
			wantError(t, b.Succeed(origin.Claim, 5), "the origin has moved to web2")
			b.run("echo 2 | tee both one; touch -d '1 hour' both")
			must.NoError(t, a.Meet(b.sender()))
			must.NoError(t, a.Rejoined(b.sender())) // too early
			b.sync(a)
			wantTrash(t, a.Replica, want...)
			must.NoError(t, a.Rejoined(Sender{"web3", b.claim()}))
			must.NoError(t, a.Rejoined(origin))
			equal(t, "it waits for the new origin", kind != shared, a.state.Deposed)
			must.NoError(t, a.Seize())
			equal(t, "deposed, as the origin", false, a.state.Deposed)
		})
	}
}
